/**
 * Blocking callbacks (BASTs): the master notifies a holder that its lock blocks another call. See
 * `docs/calls.md` for the rules.
 */
import type { Claim } from '../model/conversion.ts'
import { flag, has } from '../model/flags.ts'
import {
  conflictsWith,
  isCompatible,
  type LockMode,
  lockModes,
  rankOf,
} from '../model/lock-mode.ts'
import { permitsMax } from '../model/permits.ts'
import { covers, isSame, overlaps } from '../model/range.ts'
import type { Job } from '../services/long-work.ts'
import { haveSameOwner } from './claims.ts'
import type { Notified } from './copy-fields.ts'
import { isBlocking } from './grant-rules.ts'
import type { MasterServices } from './master-services.ts'
import type { BulkNotice } from './notices.ts'
import { isPermitRequest } from './permit-rules.ts'
import type { MasterCopy, Resource, WantingCopy } from './resource.ts'
import { isRetained } from './survival.ts'

/**
 * Notifies each holder of the highest waiting mode that it blocks, if that is higher than the last one
 * notified. When a waiter leaves, the master silently lowers the recorded mode, so the next waiter triggers a
 * new notification. (Linux dlm keeps the old mode, and sends none.)
 *
 * Costs nothing while wanted modes and granted locks are unchanged; otherwise one step per listening holder
 * that conflicts with the change.
 */
export function notifyHolders(master: MasterServices, resource: Resource): void {
  const { notices, wants } = resource
  const { bits } = wants
  if (notices.needsEachLock) notifyByLock(master, resource)
  else notifyByMode(master, resource, bits)
  if (notices.hasLostWaiter && notices.converting !== undefined) {
    for (const copy of notices.converting) lowerNotified(copy)
    master.countVisits(notices.converting.size)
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
  if (holders.size >= bulkMin) notifyLater(master, resource, { mode: 'EX', isDenied: false })
  else for (const copy of holders) notify(master, copy, mode)
}

function notifyByLock(master: MasterServices, resource: Resource): void {
  const { changedWants = [], listeners, granted = [] } = resource.notices
  let justGranted: ReadonlySet<MasterCopy> | undefined
  // A lock that was just granted hears of one call only, however many have changed.
  const notifyOf = (waiter: MasterCopy, copy: MasterCopy): void => {
    justGranted ??= new Set(granted)
    if (haveSameOwner(copy, waiter)) return
    notify(master, copy, highestBlocked(copy), justGranted.has(copy) ? undefined : waiter)
  }
  for (const { copy: waiter, mode, range } of changedWants) {
    const holders = listeners?.conflicting(mode, range, bulkMin) ?? []
    if (holders.length === bulkMin) notifyLater(master, resource, { mode, range, isDenied: false })
    else for (const copy of holders) notifyOf(waiter, copy)
  }
  for (const copy of granted) notifyGranted(master, copy, highestBlocked(copy))
  const { first } = resource.waiting
  if (first !== undefined && isPermitRequest(first)) notifyPermitHolders(master, resource)
}

/** A permit request waits for all holders, although it overlaps none. Those not yet notified are the newest. */
function notifyPermitHolders(master: MasterServices, { parts, notices }: Resource): void {
  const holders = [...(notices.granted ?? [])]
  let copy = parts.last
  for (; copy && !copy.notified?.ofDenied && holders.length <= permitsMax; copy = copy.before)
    holders.push(copy)
  for (const holder of holders)
    if (holder.placed && has(holder.traits, flag.notify))
      notifyOfDenied(master, holder, { mode: 'EX' })
}

function notifyGranted(master: MasterServices, copy: MasterCopy, mode: LockMode | undefined): void {
  if (copy.queue === 'granted' && copy.placed) notify(master, copy, mode)
}

/**
 * `mode` is the highest one that the holder blocks. `changed` has begun or ceased to want its mode.
 *
 * Invariant: the range that a holder has heard last is still wanted, unless it blocks nobody. So a holder that
 * gives up each range it hears of ends up blocking nobody, and a step costs it one notification.
 */
function notify(
  master: MasterServices,
  copy: MasterCopy,
  mode: LockMode | undefined,
  changed?: MasterCopy,
): void {
  if (!has(copy.traits, flag.notify) || isRetained(copy)) return
  const { ofWaiter, named } = copy.notified ?? NOTHING
  const known = named?.wanted.range
  const isRise = mode !== undefined && isHigher(mode, ofWaiter)
  if (mode === undefined) noteWaiter(copy, undefined, undefined)
  else if (!isRise && changed?.wanted && wantsMore(changed, copy, known)) {
    noteWaiter(copy, mode, { waiter: changed, wanted: changed.wanted })
    send(master, copy, changed.wanted)
  } else if (!isRise && named?.waiter.placed && named.waiter.wanted === named.wanted)
    noteWaiter(copy, mode, named)
  else {
    const waiter = copy.resource.wants.firstPart(copy, mode, copy.range)
    const range = waiter?.wanted?.range
    noteWaiter(copy, mode, waiter?.wanted && { waiter, wanted: waiter.wanted })
    if (isRise || !isSame(range, known)) send(master, copy, { mode, range })
  }
}

const NOTHING: Notified = { ofWaiter: undefined, ofDenied: undefined }

/** True if the holder blocks this call, which wants something outside the range that the holder knows of. */
function wantsMore(waiter: MasterCopy, holder: MasterCopy, known: Claim['range']): boolean {
  return !covers(known, waiter.wanted?.range) && waiter.placed && isBlocking(holder, waiter)
}

function send(master: MasterServices, { holder, lock }: MasterCopy, { mode, range }: Claim): void {
  const notice = { kind: 'blocking', lock, mode } as const
  master.send(holder, range === undefined ? notice : { ...notice, range })
}

/** Most locks are notified only of waiters. Those locks share these objects, so that a notice allocates none. */
const ofWaiters: readonly Notified[] = lockModes.map((ofWaiter) => ({
  ofWaiter,
  ofDenied: undefined,
}))

function noteWaiter(
  copy: MasterCopy,
  ofWaiter: LockMode | undefined,
  named: Notified['named'],
): void {
  const ofDenied = copy.notified?.ofDenied
  if (ofDenied !== undefined || named !== undefined) copy.notified = { ofWaiter, named, ofDenied }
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
  if (mode === undefined || rankOf(mode) < rankOf(noted))
    noteWaiter(copy, mode, mode && copy.notified?.named)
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
 * notified once of a call that is repeated, unless its own mode or range changes.
 */
export function notifyBlockers(master: MasterServices, waiter: WantingCopy): void {
  const { resource, wanted } = waiter
  const { mode, range } = wanted
  const listening = resource.notices.listeners?.conflicting(mode, range, bulkMin) ?? []
  if (listening.length === bulkMin)
    notifyLater(master, resource, { mode, range, owner: waiter.owner, isDenied: true })
  master.countVisits(resource.converting.size)
  for (const copy of [...listening, ...resource.converting]) {
    if (knowsFromWaiter(copy, wanted) || !isBlocking(copy, waiter)) continue
    if (has(copy.traits, flag.notify)) notifyOfDenied(master, copy, wanted)
  }
}

function knowsFromWaiter({ notified }: MasterCopy, { mode, range }: Claim): boolean {
  return !isHigher(mode, notified?.ofWaiter) && covers(notified?.named?.wanted.range, range)
}

/** Notifies a holder, unless the last call of this function has named as much. */
function notifyOfDenied(master: MasterServices, copy: MasterCopy, { mode, range }: Claim): void {
  const { ofWaiter, named, ofDenied } = copy.notified ?? NOTHING
  if (isRetained(copy) || (!isHigher(mode, ofDenied?.mode) && covers(ofDenied?.range, range)))
    return
  copy.notified = { ofWaiter, named, ofDenied: { mode, range } }
  send(master, copy, { mode, range })
}

/**
 * Notifies the holders of kept locks (`keep`) of a denied call. Otherwise a try-lock would never get a lock
 * that is cached but unused. Examines the first `selfWaitLookMax` holders. A kept lock never has a range.
 */
export function notifyKeptLocks(master: MasterServices, { resource, wanted }: WantingCopy): void {
  const { listeners } = resource.notices
  if (listeners === undefined) return
  let visitsLeft = master.limits.selfWaitLookMax
  for (const other of conflictsWith(wanted.mode)) {
    for (const copy of listeners.whole(other)) {
      if (visitsLeft === 0) return
      visitsLeft -= 1
      if (has(copy.traits, flag.keep)) notifyOfDenied(master, copy, wanted)
    }
  }
}

// --- bulk notification -----------------------------------------------------------------------

/** From this many holders on, the master notifies them in chunks. */
const bulkMin = 65
/**
 * Maximum pending bulk notifications per resource. Further ones drop their range and owner, so that they
 * coalesce.
 */
const bulkNoticesMax = 64

/**
 * Notifies many holders in a background job. Each resource has one job, which coalesces equal notifications,
 * so no backlog builds up.
 */
function notifyLater(master: MasterServices, resource: Resource, notice: BulkNotice): void {
  const { notices } = resource
  const calls = notices.bulkNotices ?? new Map<string, BulkNotice>()
  const { mode, isDenied } = notice
  const call = calls.size < bulkNoticesMax ? notice : { mode, isDenied }
  calls.set([mode, isDenied, call.range?.start, call.range?.end, call.owner].join(), call)
  if (notices.bulkNotices !== undefined) return
  notices.bulkNotices = calls
  master.begin(notifyInBulk(master, resource, calls))
}

function* notifyInBulk(
  master: MasterServices,
  { notices, tree }: Resource,
  calls: Map<string, BulkNotice>,
): Job {
  for (const [key, call] of calls) {
    calls.delete(key)
    for (const copy of notices.listeners?.conflicting(call.mode, call.range) ?? []) {
      // After a change of master, the new master notifies the holders.
      if (tree.state !== 'open') return
      yield notifyInTurn(master, copy, call)
    }
  }
  notices.bulkNotices = undefined
}

/** Re-evaluates a holder when the job reaches it, because what it blocks may have changed. */
function notifyInTurn(
  master: MasterServices,
  copy: MasterCopy,
  { mode, range, owner, isDenied }: BulkNotice,
): void {
  if (!isDenied) notifyGranted(master, copy, highestBlocked(copy))
  else if (
    copy.placed &&
    !knowsFromWaiter(copy, { mode, range }) &&
    !haveSameOwner(copy, { owner })
  ) {
    const blocks = !isCompatible(copy.granted ?? 'NL', mode) && overlaps(copy.range, range)
    if (blocks && has(copy.traits, flag.notify)) notifyOfDenied(master, copy, { mode, range })
  }
}
