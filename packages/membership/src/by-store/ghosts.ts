/**
 * When the ghosts of a view have stopped. Each member works that out for itself, in one of two ways.
 *
 * - Quick, if at least half of the members of each earlier view are still there. A ghost's lease rests on more than half
 *   of such a view, so one of its supporters has installed this view. That one reports its last promise.
 * - Slow, in any case: the ghost's outage time has passed since this process saw its eviction (`outage.ts`).
 *
 * A ghost that has provably died needs neither (`deaths.ts`).
 *
 * "Earlier views" are those from `lastActive` on. A lease from before them ends within one promise after `lastActive`
 * became active (the "full wait").
 */
import type { Instant } from '@holdfast/primitives'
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
import { harmlessAt, promiseWaitMs } from './deaths.ts'
import { outwaitMs } from './outage.ts'
import { type StoreState, termsOf } from './store-state.ts'
/** Call this with each view that this process learns. */
export function watchGhosts(state: StoreState, view: View): void {
  const { ghosts, now } = state
  const known = ghosts.seenAt
  ghosts.seenAt = new Map(view.ghosts.map(evictionKey).map((key) => [key, known.get(key) ?? now]))
  ghosts.promisedUntil.clear()
  if (!isMember(view, state.self) || state.activeEpoch >= view.epoch) return
  state.waits.activation = { since: now, installed: new Set(), ghostsUntil: new Map() }
}

function evictionKey(ghost: Ghost): string {
  return `${processKey(ghost)} ${ghost.epoch}`
}

/** The promises of this process to the ghosts of its view. */
export function promisesToGhosts(state: StoreState, view: View): Outstanding {
  const { everyoneMs, members } = state.supporter.outstanding(state.now)
  const isGhost = (process: ProcessId): boolean =>
    view.ghosts.some((ghost) => isSameProcess(ghost, process))
  return { everyoneMs, members: members.filter(isGhost) }
}

/** The first heartbeat of a member in this view shows that it has installed the view, and has its last promises. */
export function noteInstalled(
  state: StoreState,
  view: View,
  from: ProcessId,
  outstanding: Outstanding,
): void {
  const { activation } = state.waits
  if (activation === undefined || activation.installed.has(processKey(from))) return
  activation.installed.add(processKey(from))
  const { promisedUntil } = state.ghosts
  for (const ghost of view.ghosts) {
    const until = state.now + waitOutMs(view, outstandingFor(outstanding, ghost))
    const key = processKey(ghost)
    promisedUntil.set(key, Math.max(promisedUntil.get(key) ?? until, until))
  }
}

/** Activates the view when its time has come. Call this after each input. */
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
  const { seenAt, promisedUntil, active } = state.ghosts
  const seen = seenAt.get(evictionKey(ghost)) ?? state.now
  const promiseMs = promiseWaitMs(view)
  // The process has ended. Its clients, and the members that it supported, may still rely on it.
  if (ghost.isReplaced === true) return ghost.isOver === true ? seen : seen + promiseMs
  const outwaited = seen + outwaitMs(view, termsOf(view).longestMs)
  const slow = Math.min(untilWritten(state, view, outwaited), harmlessAt(state, view, ghost))
  if (ghost.isUnconfirmed === true) return slow
  if (!keepsHalf(view)) return slow
  const fullWait = active.since + promiseMs
  return Math.min(slow, Math.max(fullWait, promisedUntil.get(processKey(ghost)) ?? state.now))
}

/**
 * Extends the slow wait until a write has begun after it. Otherwise the store may have failed over meanwhile and lost the
 * eviction, so that the ghost goes on with the new primary (`failover.ts`).
 */
function untilWritten(state: StoreState, view: View, outwaited: Instant): Instant {
  const { ghosts, outage } = state
  const { timeline, longestMs } = termsOf(view)
  const isWritten = (outage.writtenAt ?? Number.NEGATIVE_INFINITY) >= outwaited
  if (timeline === undefined || longestMs === 0 || isWritten) return outwaited
  ghosts.writeDueAt = Math.min(ghosts.writeDueAt ?? outwaited, outwaited)
  return Number.POSITIVE_INFINITY
}

/** True when the view has at least half of the seats of each earlier view. */
export function keepsHalf(view: View): boolean {
  const old = view.members.filter(({ since, joined }) => (since ?? joined) <= view.lastActive)
  return 2 * old.length >= termsOf(view).widest
}
