/** Decides what this process asks of the store next: a read, a beat, or the swap that decides a view. */
import type { Instant } from '@holdfast/primitives'
import { SHARED_FORMAT, type SharedRecord } from '../model/shared-record.ts'
import { requestMs } from '../model/store-timing.ts'
import { isMember, type View } from '../model/view.ts'
import { isSelfMember } from '../rules/state.ts'
import { entryAt, entryView } from './entry.ts'
import { beatAt } from './line.ts'
import { hasLease, type StoreState, storeTiming } from './store-state.ts'

/** The next request, and when it is due. Without a view it is a read. */
interface Step {
  readonly at: Instant
  readonly view?: () => View
}

/** Sends the request that is due, or sets the timer for it. Call this after each input. */
export function askStore(state: StoreState): void {
  const { register, timers, now } = state
  if (register.open === undefined) {
    const step = nextStep(state)
    const at = Math.max(step.at, register.notBefore)
    if (at > now) timers.set('register', at)
    else request(state, step.view?.())
  }
  if (register.open !== undefined) timers.set('register', register.open.until)
}

function nextStep(state: StoreState): Step {
  const { register, timing, now } = state
  const { found, proposal } = register
  if (found === undefined) return { at: now }
  const read = { at: register.askedAt + timing.heartbeatMs }
  const { record } = found
  // The writer of a view that was only read may have got no acknowledgement, and then a failover may undo that view.
  // A write on top of it settles the matter.
  if (record !== undefined && isNewSeat(state, record.view))
    return { at: now, view: () => record.view }
  const { view } = state.memory
  if (view === undefined || !isSelfMember(state)) {
    const at = entryAt(state, found)
    return at <= Math.max(now, read.at) ? { at, view: () => entryView(state, record) } : read
  }
  // An old record is mostly an old copy, and the swap fails. If the store has really lost writes, the swap repairs it.
  // Only a member with a lease knows that its view is fit for that.
  if (isOlder(record, view) && !hasLease(state)) return read
  return proposal === undefined
    ? { at: beatAt(state, view), view: () => view }
    : { at: now, view: () => proposal }
}

/** True for a view with this process that it has not installed. */
function isNewSeat(state: StoreState, view: View): boolean {
  const own = state.memory.view
  const isNew = own === undefined || (view.clusterId === own.clusterId && view.epoch > own.epoch)
  return isNew && isMember(view, state.self)
}

/** True when the record is gone, or is from before the view. Of two clusters, the later one has the higher era. */
export function isOlder(record: SharedRecord | undefined, view: View): boolean {
  if (record === undefined) return true
  const { clusterId, epoch, founded } = record.view
  return clusterId === view.clusterId
    ? epoch < view.epoch
    : founded + epoch < view.founded + view.epoch
}

function request(state: StoreState, view: View | undefined): void {
  const { register, now } = state
  const next = view && recordOf(state, view)
  const withinMs = requestMs(storeTiming(state))
  register.requests += 1
  register.askedAt = now
  register.open = { number: register.requests, sentAt: now, until: now + withinMs, next }
  const swap = next && { swap: { expected: register.found?.record?.stamp, next } }
  state.out.emit({ kind: 'register-request', request: register.requests, withinMs, ...swap })
}

function recordOf(state: StoreState, view: View): SharedRecord {
  const { random, register, memory } = state
  const before = register.found?.record
  const known = [
    before?.view.clusterId === view.clusterId ? before.active : 0,
    memory.view?.clusterId === view.clusterId ? state.activeEpoch : 0,
  ]
  const active = Math.max(...known.filter((epoch) => epoch <= view.epoch), 0)
  return { format: SHARED_FORMAT, stamp: random.hex16() + random.hex16(), active, view }
}
