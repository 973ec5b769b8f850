/**
 * Safety on a store that loses acknowledged writes, as after a failover to an asynchronous standby or
 * replacement by a copy.
 *
 * Invariant: every process that could still act on lost writes either confirms that it does not, or is waited
 * out for the outage time. A record from another history proves nothing about who may act. Afterwards the era
 * jumps to the wall clock.
 *
 * Violation: a partition separates `a` and the primary from `b` and the standby. `a` evicts `b`, and the
 * primary dies. `b` finds the old view on the promoted standby, and evicts `a` under the same epoch. Split
 * brain: both grant locks, with the same fencing tokens.
 *
 * Assumptions: the old timeline accepts no write once the new one does, and no lost view had a longer outage
 * time than the waiting process knows of. So all who act on lost writes stop within one
 * outage time after the new timeline was seen.
 *
 * A non-member waits that long (`lostWritesOverAt`), then bootstraps a cluster with a new id. Its
 * compare-and-swap proves that nobody has written on the new timeline meanwhile.
 *
 * The members of a view V need not wait. When a majority sees the new timeline, each *confirms* it: from then
 * on it installs no view of another timeline. Once a majority has confirmed, any of them writes the next
 * view. This is safe even if a view L after V was lost:
 *
 * 1. L never becomes active, so nobody takes over in it. The writer has not installed L, so L either fails
 *    its install barrier or lists the writer as an evicted member whose lease may still run (ghost). The
 *    quick wait for ghosts needs half of V's members in L, but more than half have confirmed. The short and
 *    the slow wait, like a joining node's takeover, end with a write after the ghost's ceiling or death
 *    (`ghosts.ts`). Only a write on the old timeline could raise a ceiling that they have waited out. But the writer
 *    lives, its ceiling is still ahead (`mayFailOver`), and the old timeline has stopped.
 * 2. So only unconfirmed members of V can have work in L. They become ghosts. Their leases may have been
 *    granted in L, so neither the quick nor the short wait applies to them.
 * 3. The new epoch is above L's, so L's members learn of their eviction from any message, and new tokens
 *    exceed theirs.
 * 4. A member confirms one timeline per view, so a second failover cannot give V a second successor.
 */
import type { Instant } from '@holdfast/primitives'
import { invariant } from '@holdfast/primitives/internal'
import { outlastMs } from '../model/timing.ts'
import { byNode, type Ghost, isMember, type View, type ViewMember } from '../model/view.ts'
import { waitOutMs } from '../rules/agreed-timing.ts'
import { ERA_MS } from '../rules/era.ts'
import { loseMembership } from '../rules/installation.ts'
import { finalLeavers } from '../rules/proposal-batching.ts'
import { declaredOverAt, leaseWaitMs } from './dead-processes.ts'
import { withoutNote } from './extension-note.ts'
import { formerEvictionAt } from './former-cluster.ts'
import { outageOf, outwaitMs } from './outage.ts'
import { withStoreParameters } from './plan.ts'
import { lastEpochOf, leapOverRecord, mayOverwrite, viewToPutBack } from './rival-record.ts'
import { unchangedSince } from './shared-waits.ts'
import {
  type FoundRecord,
  hasLease,
  mayBeRelocatedCopy,
  type StoreState,
  storeParametersOf,
} from './store-state.ts'
import { isFailingOver, isOffTimeline, onTimeline } from './timeline.ts'

/** For a non-member: the instant from which nobody acts on writes that the store may have lost. */
export function lostWritesOverAt(state: StoreState, found: FoundRecord): Instant {
  const { given, timing } = state
  const view = found.record?.view
  // Lost views may have had any members, so neither `aloneMs` nor the death of known members counts.
  const ownMs = Math.max(given.outageMs, 2 * timing.promiseMs)
  const longestMs =
    view === undefined
      ? ownMs + outlastMs(timing)
      : Math.max(
          ownMs,
          outageOf(view),
          storeParametersOf(view).outageMs,
          storeParametersOf(view).longestMs,
        )
  const overAt = lostBefore(state, found) + outwaitMs(view ?? { timing }, longestMs)
  return Math.min(Math.max(overAt, formerEvictionAt(state, found)), declaredOverAt(state))
}

/**
 * An upper bound on the time of any write that the store may have lost. -Infinity if there is no sign of a
 * loss.
 */
export function lostBefore(state: StoreState, found: FoundRecord): Instant {
  const { record } = found
  // Even the write that first named a timeline may be lost.
  if (record?.view.store?.timeline === undefined) return state.timeline.failoverAt
  // A cluster that ran on a copy has recorded the copy's timeline. Only the address reveals that the copy
  // replaced the original.
  const isOtherHistory = isOffTimeline(state, record.view) || mayBeRelocatedCopy(state)
  return isOtherHistory ? unchangedSince(state, found) : Number.NEGATIVE_INFINITY
}

/** Confirms a new timeline, or stops a member that cannot continue on it. Call this after each input. */
export function watchFailover(state: StoreState, view: View): void {
  const { timeline, now } = state
  const id = timeline.confirmed === undefined ? timelineOfMost(state, view) : undefined
  if (id !== undefined) {
    timeline.confirmed = { id, at: now }
    state.timers.set('heartbeat', now)
  }
  if (!isFailingOver(state) || hasLease(state)) return
  // The clients have given up their locks by then, and this node's next incarnation can begin its wait.
  const since = timeline.confirmed?.at ?? timeline.since
  if (now >= since + leaseWaitMs(view))
    loseMembership(state, 'the store has failed over, and may have lost a later view')
}

function timelineOfMost({ timeline }: StoreState, view: View): string | undefined {
  const own = storeParametersOf(view).timeline
  if (own === undefined) return undefined
  const others = [...timeline.reports.values()].map(({ seen }) => seen).filter((id) => id !== own)
  return others.find((id) => 2 * others.filter((one) => one === id).length > view.members.length)
}

/** False for a view that is not on the timeline that this member has confirmed. */
export function fitsConfirmation({ timeline: { confirmed } }: StoreState, view: View): boolean {
  return confirmed === undefined || storeParametersOf(view).timeline === confirmed.id
}

/** True when this member may write the first view of the new timeline over the record that it has found. */
export function mayFailOver(state: StoreState, view: View): boolean {
  const { timeline, outage, members, now } = state
  const { confirmed } = timeline
  if (confirmed === undefined || confirmed.id !== timeline.seen) return false
  if (now >= outage.ceiling || !mayOverwrite(state, view)) return false
  const missing = unconfirmed(state, view)
  if (missing.length === 0) return true
  // Nobody waits for a member that has sent its final leave message, so a lost view may be active without it.
  if (state.life.hasSentFinalLeave || missing.some(({ node }) => node === state.self.node))
    return false
  if (2 * missing.length >= view.members.length) return false
  // Each ghost delays activation by the outage time, so give reachable members time to confirm.
  const isLate = now >= confirmed.at + leaseWaitMs(view)
  return isLate || missing.every(({ node }) => members.isSuspect(node))
}

function unconfirmed({ timeline }: StoreState, view: View): readonly ViewMember[] {
  return view.members.filter(({ node }) => timeline.reports.get(node)?.confirmed !== timeline.seen)
}

/** The first view of the new timeline. */
export function failoverView(state: StoreState, base: View): View {
  const view = viewAfterLoss(state, base, unconfirmed(state, base), 'the store failed over')
  return onTimeline(view, state.timeline.seen)
}

/**
 * The view that a member writes over a lost, stale or rival record. A member that it cannot hear may have
 * evicted the others in a lost view, so it counts as unconfirmed.
 */
export function repairView(state: StoreState, base: View): View {
  const silent = base.members.filter(({ node }) => state.members.isSuspect(node))
  if (silent.length === 0 || !hasLease(state)) return viewToPutBack(state, base)
  return viewAfterLoss(state, base, silent, 'the store lost writes')
}

function viewAfterLoss(
  state: StoreState,
  base: View,
  missing: readonly ViewMember[],
  reason: string,
): View {
  const { writtenAt } = state.outage
  invariant(writtenAt !== undefined, 'a member whose outage time runs knows of a write')
  // Each lost view came after that write, and a cluster makes at most one view in `ERA_MS` of its own clocks.
  const epoch =
    lastEpochOf(state, base) + 2 + Math.ceil(waitOutMs(base, state.now - writtenAt) / ERA_MS)
  const next = leapOverRecord(state, base, epoch)
  invariant(2 * missing.length < base.members.length, 'a majority has confirmed the loss')
  const departed = finalLeavers(state, base)
  const evicted = missing.filter(({ node }) => !departed.includes(node))
  // The waits for earlier ghosts begin anew: a ghost may have written on a timeline that lost its eviction.
  const earlier = next.ghosts.filter((ghost) => !isMember(base, ghost))
  const ghosts = [...earlier, ...evicted].map(
    ({ node, incarnation }): Ghost => ({ node, incarnation, epoch, isUnconfirmed: true }),
  )
  // In a lost view, a missing member may have granted an extension.
  return withStoreParameters(state, missing.length > 0 ? withoutNote(base) : base, {
    ...next,
    members: base.members.filter((member) => !missing.includes(member)),
    ghosts: ghosts.sort(byNode),
    reason,
  })
}
