/**
 * Optional external fencing (STONITH) of evicted members whose leases may still run (ghosts).
 *
 * Invariant: with a fence, a view becomes active only after the fence has confirmed that each ghost is
 * stopped. That replaces the wait for its lease only if the fence covers its clients too. Otherwise a client
 * on another host, whose session lease is still valid, would keep using a lock that the cluster grants again.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import { type Ghost, type ProcessId, processKey } from '../model/view.ts'
import type { State } from './state.ts'

const PAUSE_MAX_MS: Millis = 30_000

/** Requests fencing of each ghost, if a fence is configured. */
export function fenceGhosts(state: State, ghosts: readonly Ghost[]): void {
  if (state.options.fencing !== true) return
  // No view waits for the other processes any more. A late fence could kill a later incarnation of their
  // nodes.
  const keys = new Set(ghosts.map(processKey))
  for (const key of state.waits.fencings.keys())
    if (!keys.has(key)) state.waits.fencings.delete(key)
  for (const { node, incarnation } of ghosts) {
    const ghost = { node, incarnation }
    const key = processKey(ghost)
    if (state.waits.fencings.has(key)) continue
    state.waits.fencings.set(key, { ghost, state: 'asked', failures: 0, askAgainAt: 0 })
    state.out.emit({ kind: 'fence', ...ghost })
  }
}

export function noteFenced(state: State, process: ProcessId, withClients: boolean): void {
  const fencing = state.waits.fencings.get(processKey(process))
  if (fencing !== undefined) fencing.state = withClients ? 'fenced-with-clients' : 'fenced'
}

/** Retries the fence with exponential backoff, up to 30 seconds. */
export function onFenceFailed(state: State, process: ProcessId): void {
  const fencing = state.waits.fencings.get(processKey(process))
  if (fencing?.state !== 'asked') return
  const pause = Math.min(PAUSE_MAX_MS, state.timing.heartbeatMs * 2 ** fencing.failures)
  fencing.state = 'failed'
  fencing.failures += 1
  fencing.askAgainAt = state.now + pause
  state.timers.set('fence', Math.min(state.timers.get('fence') ?? Infinity, fencing.askAgainAt))
}

export function retryFence(state: State): void {
  // The view is active, or another process leads now and asks the fence itself.
  if (state.waits.activation === undefined) state.waits.fencings.clear()
  const failed = [...state.waits.fencings.values()].filter((fencing) => fencing.state === 'failed')
  for (const fencing of failed) {
    if (fencing.askAgainAt > state.now) continue
    fencing.state = 'asked'
    state.out.emit({ kind: 'fence', ...fencing.ghost })
  }
  const next = Math.min(
    ...failed.map((fencing) => (fencing.state === 'failed' ? fencing.askAgainAt : Infinity)),
  )
  if (next < Infinity) state.timers.set('fence', next)
}

/**
 * The instant from which neither the ghost nor its clients can rely on its locks. `grantedUntil` is when the
 * voters' lease grants to it have expired on any clock.
 */
export function harmlessFrom(state: State, key: string, grantedUntil: Instant): Instant {
  if (state.options.fencing !== true) return grantedUntil
  const answer = state.waits.fencings.get(key)?.state
  if (answer === 'fenced-with-clients') return state.now
  return answer === 'fenced' ? grantedUntil : Infinity
}
