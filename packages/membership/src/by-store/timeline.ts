/**
 * Tracks the store's *timeline*: the id of one history of its writes. A failover, restore or copy starts a
 * new one, which may lack acknowledged writes.
 *
 * Invariant: no process writes after a failover without knowing of it. Otherwise a member could find its old
 * view on a promoted standby, and decide a lost epoch a second time. So each view names the timeline on which
 * it was decided, and the store refuses a compare-and-swap meant for another. See `failover.ts` for the
 * recovery.
 */
import type { RegisterAnswer } from '../model/inputs.ts'
import type { MessageOf } from '../model/messages.ts'
import { waitMs } from '../model/timing.ts'
import type { ProcessId, View } from '../model/view.ts'
import { isSelfMember } from '../rules/state.ts'
import { type StoreState, storeParametersOf } from './store-state.ts'

const TWO_PRIMARIES =
  'other members still write to another server or copy than this node uses; ' +
  'stop the old primary, and give all nodes the same store'

/** True when the view was decided on another timeline than the store is on now. */
export function isOffTimeline({ timeline: { seen } }: StoreState, view: View): boolean {
  const { timeline } = storeParametersOf(view)
  return timeline !== undefined && seen !== undefined && timeline !== seen
}

/** True while this member may write nothing but the first view of a new timeline. */
export function isFailingOver(state: StoreState): boolean {
  const { view } = state.memory
  if (view === undefined || !isSelfMember(state)) return false
  return state.timeline.confirmed !== undefined || isOffTimeline(state, view)
}

/** Call this with each read, before its record is looked at. */
export function noteTimeline(
  state: StoreState,
  { timeline: seen, failoverAgeMs, warning }: RegisterAnswer & { readonly outcome: 'found' },
): void {
  const { timeline, register, outage, memory, now } = state
  if (seen !== timeline.seen) {
    timeline.seen = seen
    timeline.since = now
    timeline.failoverAt = Number.POSITIVE_INFINITY
    // A record that stayed unchanged on one timeline says nothing about the writes on another.
    register.found = undefined
    register.proposal = undefined
    state.timers.set('heartbeat', now)
  }
  const ageMs = (failoverAgeMs ?? Number.POSITIVE_INFINITY) / waitMs(state.timing, 1)
  timeline.failoverAt = Math.min(timeline.failoverAt, now - ageMs)
  // The old timeline has acknowledged a write that began when the new one existed already.
  const isOff = memory.view !== undefined && isOffTimeline(state, memory.view)
  const hasTwoPrimaries = isOff && (outage.writtenAt ?? timeline.since) > timeline.since
  const reason = hasTwoPrimaries ? TWO_PRIMARIES : warning
  if (reason !== undefined && reason !== timeline.warning)
    state.out.observe({ kind: 'store-unsafe', reason })
  timeline.warning = reason
}

/** Call this with each heartbeat of a member in the same view. */
export function noteTimelineOf(
  state: StoreState,
  { node }: ProcessId,
  { timeline: seen, confirmed }: MessageOf<'heartbeat'>,
): void {
  const { timeline, visibility, now } = state
  const isNew = seen !== timeline.seen && seen !== timeline.reports.get(node)?.seen
  if (isNew && seen !== undefined) visibility.readAt = now
  timeline.reports.set(node, { seen, confirmed })
}

/** Call this with each view that this process learns. */
export function adoptTimeline(state: StoreState, view: View): void {
  const { timeline } = state
  timeline.reports.clear()
  // This member may have confirmed a timeline that it cannot reach itself.
  if (timeline.confirmed !== undefined && isOffTimeline(state, view)) {
    timeline.seen = timeline.confirmed.id
    timeline.since = state.now
  }
  timeline.confirmed = undefined
}

/**
 * The timeline for the view after `base`. A member that tracks none, because its store reports none, would write on any timeline
 * and confirm nothing. So a view names its timeline only while all members track it.
 */
export function nextTimeline({ timeline }: StoreState, base: View): string | undefined {
  const seen = [...timeline.reports.values()].map((report) => report.seen)
  if (seen.includes(undefined)) return undefined
  const isAgreed = seen.filter((id) => id === timeline.seen).length === base.members.length
  return storeParametersOf(base).timeline ?? (isAgreed ? timeline.seen : undefined)
}

export function onTimeline(view: View, id: string | undefined): View {
  const { timeline: _, ...parameters } = storeParametersOf(view)
  return { ...view, store: id === undefined ? parameters : { ...parameters, timeline: id } }
}
