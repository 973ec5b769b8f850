/**
 * Schedules the next store request: a read, a keepalive write, or the compare-and-swap that decides a view.
 */
import type { Instant } from '@holdfast/primitives'
import { isDeath, type JournalEntry } from '../model/journal.ts'
import { predecessorsOf, type SharedRecord, serialOf } from '../model/shared-record.ts'
import { keepaliveMs, requestMs } from '../model/store-timing.ts'
import { isMember, type View } from '../model/view.ts'
import { hasSessionTimeout } from '../rules/protocol.ts'
import { isSelfMember } from '../rules/state.ts'
import { attachmentDueAt, nextAttachment } from './attachment/in-record.ts'
import { entryAt, entryView, isVacant } from './bootstrap.ts'
import { isOutdated } from './dead-processes.ts'
import { failoverView, fitsConfirmation, mayFailOver, repairView } from './failover.ts'
import { isInSlowWait } from './ghosts.ts'
import { areMostBehind, keepaliveAt } from './leader-choice.ts'
import { outageOf } from './outage.ts'
import { entriesToShare } from './shared-waits.ts'
import { type KnownWrite, type StoreState, storeTiming } from './store-state.ts'
import { isFailingOver, isOffTimeline } from './timeline.ts'
import { deadlineOf, timeoutMs } from './timeouts.ts'
import { knownWriteOf, lacks, mayPutBack } from './write-visibility.ts'

/** How often a member that does not write reads within one outage time. */
const READS_PER_OUTAGE = 6

/** The next request, and when it is due. Without a view it is a read. */
interface Step {
  readonly at: Instant
  readonly view?: () => View
}

/** Sends the request that is due, or sets the timer for it. Call this after each input. */
export function sendDueRequest(state: StoreState): void {
  const { register, timers, now } = state
  if (register.open === undefined) {
    const step = nextStep(state)
    const at = Math.max(step.at, register.notBefore)
    if (at > now) timers.set('register', at)
    else request(state, step.view?.())
  }
  if (register.open !== undefined) timers.set('register', deadlineOf(state, register.open))
}

/**
 * The register must remember each view of a member (`../register/former-membership.ts`), and learns it from a
 * request. The first one cannot wait, because the process may die at any time after its admission.
 */
export function reportView(state: StoreState, view: View): void {
  const { register, now } = state
  if (!isMember(view, state.self) || register.found?.record?.view === view) return
  state.visibility.readAt = now
  if (state.life.joined !== undefined) return
  register.open = undefined
  register.notBefore = now
}

function nextStep(state: StoreState): Step {
  const { register, visibility, timing, now } = state
  const { found } = register
  if (found === undefined) return { at: now }
  const read = { at: visibility.readAt ?? register.askedAt + timing.heartbeatMs }
  const { record } = found
  // A view that was only read may never have been acknowledged, so a failover could undo it. Writing it again
  // makes it durable.
  const isOnOwnStore = isFailingOver(state) || !areMostBehind(state)
  if (record !== undefined && isUninstalledOwnView(state, record.view) && isOnOwnStore)
    return { at: now, view: () => record.view }
  const known = knownWriteOf(state)
  if (known === undefined) {
    const at = entryAt(state, found)
    return at <= Math.max(now, read.at) ? { at, view: () => entryView(state, found) } : read
  }
  return stepWhileMember(state, known, read)
}

function stepWhileMember(state: StoreState, known: KnownWrite, read: Step): Step {
  const { visibility, now } = state
  if (isFailingOver(state))
    return mayFailOver(state, known.view)
      ? { at: now, view: () => failoverView(state, known.view) }
      : read
  if (visibility.behind === undefined)
    return areMostBehind(state) ? read : steadyStateStep(state, known)
  // If the read was merely stale, the compare-and-swap fails.
  return mayPutBack(state, known.view)
    ? { at: now, view: () => repairView(state, known.view) }
    : read
}

function steadyStateStep(state: StoreState, known: KnownWrite): Step {
  const { register, visibility, now } = state
  const { found, proposal } = register
  const isWanted = proposal !== undefined || visibility.probers.size > 0
  const writeAt = isWanted ? now : Math.min(attachmentDueAt(state), keepaliveAt(state, known.view))
  const readIntervalMs = Math.max(
    outageOf(known.view) / READS_PER_OUTAGE,
    1.25 * keepaliveMs(storeTiming(state)),
  )
  // The member that has made the latest write needs no reads, even if it does not lead. On a slow store only it can
  // make the next write in time, because each other member must read first.
  const isWriter = register.hasWritten && !lacks(found?.record, known)
  const readAt = visibility.readAt ?? (isWriter ? writeAt : register.askedAt + readIntervalMs)
  // A compare-and-swap on an outdated record would succeed in a copy of the store, and fork the write
  // history.
  if (readAt < writeAt || lacks(found?.record, known)) return { at: Math.min(readAt, writeAt) }
  const pollAt = Math.max(now, register.askedAt + state.timing.heartbeatMs)
  if (pollAt < writeAt && isInSlowWait(state, known.view)) return { at: pollAt }
  return { at: writeAt, view: () => proposal ?? known.view }
}

/** True for a view with this process that it has not installed. */
function isUninstalledOwnView(state: StoreState, view: View): boolean {
  const own = state.memory.view
  const isNew = own === undefined || (view.clusterId === own.clusterId && view.epoch > own.epoch)
  const isOfThisHistory = !isOffTimeline(state, view) && fitsConfirmation(state, view)
  return isNew && isOfThisHistory && isMember(view, state.self)
}

function request(state: StoreState, view: View | undefined): void {
  const { register, visibility, self, now } = state
  const next = view && recordOf(state, view)
  const withinMs = timeoutMs(state, next !== undefined)
  const known = knownWriteOf(state)
  const probers = next === undefined ? [] : [...visibility.probers.values()]
  if (next !== undefined) visibility.probers.clear()
  visibility.readAt = undefined
  register.requests += 1
  register.askedAt = now
  const number = register.requests
  register.open = { number, sentAt: now, until: now + withinMs, next, known, probers }
  const swap = next && {
    swap: { expected: register.found?.record?.stamp, next },
    timeline: state.timeline.seen,
  }
  const seat = known && {
    seat: { clusterId: known.view.clusterId, era: known.view.founded + known.view.epoch },
    known,
  }
  const journal = next === undefined ? journalPart(state, known) : undefined
  state.out.emit({
    kind: 'register-request',
    request: number,
    withinMs,
    usualMs: requestMs(storeTiming(state)),
    by: self,
    ...seat,
    ...swap,
    ...(journal && { journal }),
  })
}

/** Only a process that waits uses the journal. An ordinary join or eviction does not. */
function journalPart(
  state: StoreState,
  known: KnownWrite | undefined,
): readonly JournalEntry[] | undefined {
  const { register, life, timing, now } = state
  const { found } = register
  if (found?.record === undefined) return undefined
  if (known !== undefined && !isInSlowWait(state, known.view)) return undefined
  // Another host would not know that the dead members of this record have successors.
  const isStale = known === undefined && isOutdated(state, found.record)
  const entries = entriesToShare(state, found).filter(({ event }) => !(isStale && isDeath(event)))
  return entries.length > 0 || now >= life.startedAt + timing.heartbeatMs ? entries : undefined
}

function recordOf(state: StoreState, view: View): SharedRecord {
  const { random, register, memory } = state
  const before = register.found?.record
  const known = [
    before?.view.clusterId === view.clusterId ? before.active : 0,
    memory.view?.clusterId === view.clusterId ? state.activeEpoch : 0,
  ]
  const active = Math.max(...known.filter((epoch) => epoch <= view.epoch), 0)
  const serial = Math.max((before && serialOf(before)) ?? 0, state.visibility.serial) + 1
  const attachment = nextAttachment(state, view)
  // A member that writes its view over another cluster's record has not waited for that cluster.
  const isPutBack = isSelfMember(state) && before?.view.clusterId !== view.clusterId
  const predecessors = isPutBack ? [] : predecessorsOf(view, before)
  const hasTable = attachment?.table === 'required' && state.attachment.source?.isEmpty !== true
  return {
    format: isVacant(view) && (hasSessionTimeout(view) || hasTable) ? 2 : 1,
    stamp: random.hex16() + random.hex16() + serial,
    active,
    view,
    ...(attachment && { attachment }),
    ...(predecessors.length > 0 && { predecessors }),
  }
}
