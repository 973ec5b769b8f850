/**
 * Computes when the evicted members whose leases may still run (ghosts) have stopped acting.
 *
 * Invariant: a view does not become active while one of its ghosts has a lease. Suppose `a` is partitioned
 * from `b` and `c`, and evicts both through the store. They keep renewing each other's leases, so if `a`
 * waited only for its own grants, both sides would grant locks.
 *
 * Each member computes the wait itself, in one of three ways:
 *
 * - Quick, if at least half of the members of each earlier view remain. A ghost's lease needs a majority of
 *   such a view, so one of its grantors has installed this view, and reports its last grant.
 * - Short, for a minority: the short outage time has passed since this member installed the eviction.
 * - Slow, in any case: the ghost's outage time has passed since any process saw its eviction (`outage.ts`).
 *
 * A provably dead ghost needs none of them (`dead-processes.ts`).
 *
 * "Earlier views" are those from `lastActive` on. An older lease expires within one lease duration after
 * `lastActive` became active (the "full wait").
 *
 * Why the short wait is safe. A ghost's ceiling is one short outage time after a write, or after a heartbeat that
 * all members of its view have granted (`outage.ts`). Both came before this member's wait began:
 *
 * 1. The write had a view with the ghost, so it preceded the eviction.
 * 2. In a view that had this member, the heartbeat needed its grant, which it gave before it installed the eviction.
 *    The ghost excuses only a member that has left or died, and only before its own ceiling. A member that ends
 *    the wait has done neither, and by then that ceiling has passed.
 * 3. An earlier view may lack this member, if it has just joined. Then it also counts from when it saw that half of
 *    that view had installed a later one. The heartbeat needed a majority, and so a grant from one of them.
 * 4. The ghost installed `lastActive` before that view became active, so it sent no later heartbeat in an older view.
 *    And it cut its ceiling to that view's short outage time then.
 *
 * `shortMs` is the longest short outage time of the earlier views, so the setting may change at any time. It is
 * absent if one of them was stored before 0.5.0, which brought this rule. Nor does the proof cover views that a
 * failover has lost, so an unconfirmed ghost gets the slow wait.
 */
import type { Instant } from '@holdfast/primitives'
import { deathOf } from '../model/journal.ts'
import { MEMBERS_MAX } from '../model/limits.ts'
import type { Outstanding } from '../model/messages.ts'
import {
  type Ghost,
  isMember,
  isSameProcess,
  type ProcessId,
  processKey,
  type View,
} from '../model/view.ts'
import { tryActivate } from '../rules/activation.ts'
import { waitOutMs } from '../rules/agreed-timing.ts'
import { fenceGhosts } from '../rules/fencing.ts'
import { outstandingFor } from '../rules/lease/supporter.ts'
import { isLeader } from '../rules/state.ts'
import { harmlessAt, leaseWaitMs } from './dead-processes.ts'
import { outwaitMs } from './outage.ts'
import { evictionOf, noteEvent, pruneEvents, timeOf } from './shared-waits.ts'
import { type StoreState, storeParametersOf } from './store-state.ts'
/** Call this with each view that this process learns. */
export function watchGhosts(state: StoreState, before: View | undefined, view: View): void {
  const { ghosts, now } = state
  const isFresh = ({ epoch = view.epoch }: Ghost): boolean => epoch > (before?.epoch ?? 0)
  if (view.ghosts.some(isFresh)) ghosts.evictedAt = now
  for (const ghost of view.ghosts) noteEvent(state, evictionOf(ghost))
  pruneEvents(state)
  ghosts.grantedUntil.clear()
  if (!isMember(view, state.self) || state.activeEpoch >= view.epoch) return
  state.waits.activation = { since: now, installed: new Set(), ghostsUntil: new Map() }
}

/** True while this member's view waits for a ghost to which the quick wait does not apply. */
export function isInSlowWait({ waits }: StoreState, view: View): boolean {
  if (waits.activation === undefined || storeParametersOf(view).longestMs === 0) return false
  return view.ghosts.some((ghost) => ghost.isUnconfirmed === true || !keepsHalf(view))
}

/** This process's unexpired lease grants to the ghosts of its view. */
export function grantsToGhosts(state: StoreState, view: View): Outstanding {
  const { everyoneMs, members } = state.supporter.outstanding(state.now)
  const isGhost = (process: ProcessId): boolean =>
    view.ghosts.some((ghost) => isSameProcess(ghost, process))
  return { everyoneMs, members: members.filter(isGhost) }
}

/**
 * A member's first heartbeat in this view proves that it has installed the view, and reports its last lease
 * grants.
 */
export function noteInstalled(
  state: StoreState,
  view: View,
  from: ProcessId,
  outstanding: Outstanding,
): void {
  const { activation } = state.waits
  if (activation === undefined || activation.installed.has(processKey(from))) return
  activation.installed.add(processKey(from))
  const members = view.members.filter((one) => activation.installed.has(processKey(one)))
  if (keepsHalf({ ...view, members })) state.ghosts.halfMovedAt ??= state.now
  const { grantedUntil } = state.ghosts
  for (const ghost of view.ghosts) {
    const until = state.now + waitOutMs(view, outstandingFor(outstanding, ghost))
    const key = processKey(ghost)
    grantedUntil.set(key, Math.max(grantedUntil.get(key) ?? until, until))
  }
}

/** Activates the view once its ghosts have stopped. Call this after each input. */
export function awaitGhosts(state: StoreState, view: View): void {
  const epoch = Math.max(state.activeEpoch, view.lastActive)
  if (epoch > state.ghosts.active.epoch) state.ghosts.active = { epoch, since: state.now }
  state.ghosts.writeDueAt = undefined
  const { activation } = state.waits
  if (activation === undefined) return
  for (const ghost of view.ghosts) {
    activation.ghostsUntil.set(processKey(ghost), stopsAt(state, view, ghost))
  }
  if (isLeader(state)) fenceGhosts(state, view.ghosts)
  tryActivate(state)
}

function stopsAt(state: StoreState, view: View, ghost: Ghost): Instant {
  const { grantedUntil, active } = state.ghosts
  const seen = timeOf(state, evictionOf(ghost))
  const promiseMs = leaseWaitMs(view)
  // The process has exited, but its clients and other members may still rely on leases that it granted.
  if (ghost.isReplaced === true) return ghost.isOver === true ? seen : seen + promiseMs
  const shortAt = ghost.isUnconfirmed ? Number.POSITIVE_INFINITY : shortWaitEndsAt(state, view)
  const outwaited = Math.min(shortAt, seen + outwaitMs(view, storeParametersOf(view).longestMs))
  const deadAt = untilWritten(state, view, timeOf(state, deathOf(ghost)))
  const proven = Math.max(deadAt, harmlessAt(state, view, ghost))
  const slow = Math.min(untilWritten(state, view, outwaited), proven)
  if (ghost.isUnconfirmed === true) return slow
  if (!keepsHalf(view)) return slow
  const fullWait = active.since + promiseMs
  return Math.min(slow, Math.max(fullWait, grantedUntil.get(processKey(ghost)) ?? state.now))
}

/** Infinity if this member may not use the short wait. It begins at `since` at the earliest. */
function shortWaitEndsAt({ ghosts, life }: StoreState, view: View, since = -Infinity): Instant {
  const { shortMs } = storeParametersOf(view)
  if (shortMs === undefined || life.hasSentFinalLeave) return Number.POSITIVE_INFINITY
  const wasInAll = (life.joined ?? view.epoch) <= view.lastActive
  const movedAt = wasInAll ? since : (ghosts.halfMovedAt ?? Number.POSITIVE_INFINITY)
  return Math.max(since, movedAt, ghosts.evictedAt) + outwaitMs(view, shortMs)
}

/**
 * In an active view: when the extended session leases of a node end, if this member had installed a view without that
 * node at `goneAt`. They have the bound of a ghost's own lease (`shortLimit`), so the short wait covers them too.
 */
export function extensionsEndAt(state: StoreState, view: View, goneAt: Instant): Instant {
  const isCovered = view.ghosts.length > 0 && !view.ghosts.some((one) => one.isUnconfirmed)
  return isCovered && !keepsHalf(view) ? shortWaitEndsAt(state, view, goneAt) : Infinity
}

/**
 * Extends a wait until a write that began after the ghost's end is acknowledged. Otherwise the store may have lost
 * the eviction meanwhile, letting the ghost continue (`failover.ts`).
 */
function untilWritten(state: StoreState, view: View, outwaited: Instant): Instant {
  const { ghosts, outage } = state
  const { longestMs } = storeParametersOf(view)
  const isWritten = (outage.writtenAt ?? Number.NEGATIVE_INFINITY) >= outwaited
  if (longestMs === 0 || isWritten) return outwaited
  ghosts.writeDueAt = Math.min(ghosts.writeDueAt ?? outwaited, outwaited)
  return Number.POSITIVE_INFINITY
}

/** True when the view retains at least half of the member slots of each earlier view. */
export function keepsHalf(view: View): boolean {
  const old = view.members.filter(({ since, joined }) => (since ?? joined) <= view.lastActive)
  // After a restart of all, the maximum stands for lost views of any size (`bootstrap.ts`).
  const areAllNew = old.every(({ joined }) => joined > view.lastActive)
  if (areAllNew && storeParametersOf(view).widest === MEMBERS_MAX) return false
  return 2 * old.length >= storeParametersOf(view).widest
}
