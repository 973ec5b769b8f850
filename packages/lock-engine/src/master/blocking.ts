/** Blocking notices: the master notifies a holder that its lock blocks another call. `docs/calls.md` has the rules. */
import { flag, has } from '../model/flags.ts'
import {
  conflictsWith,
  isCompatible,
  type LockMode,
  lockModes,
  rankOf,
} from '../model/lock-mode.ts'
import { overlaps } from '../model/range.ts'
import type { Job } from '../services/long-work.ts'
import { haveSameOwner } from './claims.ts'
import type { Notified } from './copy-fields.ts'
import { isBlocking } from './grant-test.ts'
import type { MasterServices } from './master-services.ts'
import type { CrowdCall } from './notices.ts'
import type { MasterCopy, Resource, WantingCopy } from './resource.ts'
import { isStranded } from './survival.ts'

/**
 * Notifies each holder of the highest waiting mode that it blocks, if that mode is higher than in its last notice. When
 * a waiter goes, the master lowers the mode of that notice without a message. So the next waiter causes a new notice.
 * (Linux dlm keeps the old mode, and then the holder hears nothing.)
 *
 * Cost: nothing while wanted modes and granted locks are the same. Otherwise one step for each listening
 * holder that conflicts with what has changed.
 */
export function notifyHolders(master: MasterServices, resource: Resource): void {
  const { notices, wants } = resource
  const { bits } = wants
  if (notices.needsEachLock) notifyByLock(master, resource)
  else notifyByMode(master, resource, bits)
  if (notices.hasLostWaiter && notices.converting !== undefined) {
    for (const copy of notices.converting) lowerNotified(copy)
    master.countLooks(notices.converting.size)
  }
  notices.noteNotified(bits)
}

function notifyByMode(master: MasterServices, resource: Resource, bits: number): void {
  const { notices } = resource
  const { listeners, granted = [] } = notices
  if (bits !== notices.notifiedModes && listeners !== undefined) {
    for (const mode of lockModes) {
      const highest = highestByMode(mode, bits)
      if (highest === highestByMode(mode, notices.notifiedModes)) continue
      notifyAll(master, resource, listeners.whole(mode), highest)
    }
  }
  if (bits === 0) return
  for (const copy of granted) notifyGranted(master, copy, highestByMode(copy.granted ?? 'NL', bits))
}

type Holders = Iterable<MasterCopy> & { readonly size: number }

function notifyAll(
  master: MasterServices,
  resource: Resource,
  holders: Holders,
  mode: LockMode | undefined,
): void {
  if (holders.size >= crowdMin) notifyLater(master, resource, { mode: 'EX', isDenied: false })
  else for (const copy of holders) notify(master, copy, mode)
}

function notifyByLock(master: MasterServices, resource: Resource): void {
  const { changedWants = [], listeners, granted = [] } = resource.notices
  for (const { copy: waiter, mode, range } of changedWants) {
    const holders = listeners?.conflicting(mode, range, crowdMin) ?? []
    if (holders.length === crowdMin) notifyLater(master, resource, { mode, range, isDenied: false })
    else
      for (const copy of holders.filter((holder) => !haveSameOwner(holder, waiter)))
        notify(master, copy, highestBlocked(copy))
  }
  for (const copy of granted) notifyGranted(master, copy, highestBlocked(copy))
}

function notifyGranted(master: MasterServices, copy: MasterCopy, mode: LockMode | undefined): void {
  if (copy.queue === 'granted' && copy.placed) notify(master, copy, mode)
}

function notify(master: MasterServices, copy: MasterCopy, mode: LockMode | undefined): void {
  if (!has(copy.traits, flag.notify) || isStranded(copy)) return
  const isNews = mode !== undefined && isHigher(mode, copy.notified?.ofWaiter)
  noteWaiter(copy, mode)
  if (isNews) master.send(copy.holder, { kind: 'blocking', lock: copy.lock, mode })
}

/** Most locks are notified only of waiters. Those locks share these objects, so that a notice allocates none. */
const ofWaiters: readonly Notified[] = lockModes.map((ofWaiter) => ({
  ofWaiter,
  ofDenied: undefined,
}))

function noteWaiter(copy: MasterCopy, ofWaiter: LockMode | undefined): void {
  const ofDenied = copy.notified?.ofDenied
  if (ofDenied !== undefined) copy.notified = { ofWaiter, ofDenied }
  else copy.notified = ofWaiter && ofWaiters[rankOf(ofWaiter)]
}

function isHigher(mode: LockMode, notified: LockMode | undefined): boolean {
  return notified === undefined || rankOf(mode) > rankOf(notified)
}

/** The holder of a converting lock is not notified. But the noted mode goes down when a waiter has gone. */
function lowerNotified(copy: MasterCopy): void {
  const noted = copy.notified?.ofWaiter
  if (noted === undefined) return
  const mode = highestBlocked(copy)
  if (mode === undefined || rankOf(mode) < rankOf(noted)) noteWaiter(copy, mode)
}

function highestByMode(granted: LockMode, bits: number): LockMode | undefined {
  return conflictsWith(granted).findLast((mode) => (bits & (1 << rankOf(mode))) !== 0)
}

function highestBlocked(copy: MasterCopy): LockMode | undefined {
  const { granted, range, wanted, resource } = copy
  if (granted === undefined) return undefined
  // A holder is not notified of the mode that its own lock wants.
  const own = wanted !== undefined && wanted.range === undefined ? wanted.mode : undefined
  return conflictsWith(granted).findLast((mode) => resource.wants.includes(copy, mode, range, own))
}

/**
 * Notifies the holders that block a denied call (`tellHolders`), converting ones included. A holder is
 * notified of a mode once, unless its own mode or range changes.
 */
export function notifyBlockers(master: MasterServices, waiter: WantingCopy): void {
  const { resource, wanted } = waiter
  const { mode, range } = wanted
  const listening = resource.notices.listeners?.conflicting(mode, range, crowdMin) ?? []
  if (listening.length === crowdMin)
    notifyLater(master, resource, { mode, range, owner: waiter.owner, isDenied: true })
  master.countLooks(resource.converting.size)
  for (const copy of [...listening, ...resource.converting]) {
    if (!isHigher(mode, copy.notified?.ofWaiter) || !isBlocking(copy, waiter)) continue
    if (has(copy.traits, flag.notify)) notifyOfDenied(master, copy, mode)
  }
}

function notifyOfDenied(master: MasterServices, copy: MasterCopy, mode: LockMode): void {
  if (!isStranded(copy)) notifyOnce(master, copy, mode)
}

/** Notifies a holder of a mode, unless an earlier call of this function has named one as high. */
function notifyOnce(master: MasterServices, copy: MasterCopy, mode: LockMode): void {
  if (!isHigher(mode, copy.notified?.ofDenied)) return
  copy.notified = { ofWaiter: copy.notified?.ofWaiter, ofDenied: mode }
  master.send(copy.holder, { kind: 'blocking', lock: copy.lock, mode })
}

/**
 * Notifies the holders that keep a lock (`keep`) of a denied call. Otherwise a caller that only tries would
 * never get a lock that is kept and not used. Looks at the first `selfWaitLookMax` holders. A kept lock has
 * all of its resource.
 */
export function notifyKeepers(master: MasterServices, { resource, wanted }: WantingCopy): void {
  const { listeners } = resource.notices
  if (listeners === undefined) return
  let looksLeft = master.limits.selfWaitLookMax
  for (const other of conflictsWith(wanted.mode)) {
    for (const copy of listeners.whole(other)) {
      if (looksLeft === 0) return
      looksLeft -= 1
      if (has(copy.traits, flag.keep)) notifyOfDenied(master, copy, wanted.mode)
    }
  }
}

// --- crowds -------------------------------------------------------------------------------------

/** A *crowd* is a group of at least this many holders. The master notifies a crowd in portions. */
const crowdMin = 65
/** The most calls that wait for a crowd on one resource. Further calls lose range and owner, so that they merge. */
const crowdCallsMax = 64

/** Notifies a crowd as long work. Each resource has one job, which merges equal calls, so no work piles up. */
function notifyLater(master: MasterServices, resource: Resource, crowdCall: CrowdCall): void {
  const { notices } = resource
  const calls = notices.crowds ?? new Map<string, CrowdCall>()
  const { mode, isDenied } = crowdCall
  const call = calls.size < crowdCallsMax ? crowdCall : { mode, isDenied }
  calls.set([mode, isDenied, call.range?.start, call.range?.end, call.owner].join(), call)
  if (notices.crowds !== undefined) return
  notices.crowds = calls
  master.begin(notifyCrowds(master, resource, calls))
}

function* notifyCrowds(
  master: MasterServices,
  { notices, tree }: Resource,
  calls: Map<string, CrowdCall>,
): Job {
  for (const [key, call] of calls) {
    calls.delete(key)
    for (const copy of notices.listeners?.conflicting(call.mode, call.range) ?? []) {
      // After a change of master, the new master notifies the holders.
      if (tree.state !== 'open') return
      yield notifyInTurn(master, copy, call)
    }
  }
  notices.crowds = undefined
}

/** Looks at a holder when its turn comes, because its lock may block something else by then. */
function notifyInTurn(
  master: MasterServices,
  copy: MasterCopy,
  { mode, range, owner, isDenied }: CrowdCall,
): void {
  if (!isDenied) notifyGranted(master, copy, highestBlocked(copy))
  else if (
    copy.placed &&
    isHigher(mode, copy.notified?.ofWaiter) &&
    !haveSameOwner(copy, { owner })
  ) {
    const blocks = !isCompatible(copy.granted ?? 'NL', mode) && overlaps(copy.range, range)
    if (blocks && has(copy.traits, flag.notify)) notifyOfDenied(master, copy, mode)
  }
}
