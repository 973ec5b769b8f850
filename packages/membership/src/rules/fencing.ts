import type { Instant, Millis } from '@holdfast/primitives'
import { type Ghost, type ProcessId, processKey } from '../model/view.ts'
import type { State } from './state.ts'

const PAUSE_MAX_MS: Millis = 30_000

/**
 * Asks the operator's external fence about each ghost, if there is a fence.
 *
 * With a fence, the view becomes active only when the fence has confirmed that the ghost is
 * stopped. The confirmation replaces the wait for the voters' promises only if it covers the clients of the
 * ghost, too. Clients are other processes, and trust their locks for as long as those promises last.
 */
export function fenceGhosts(state: State, ghosts: readonly Ghost[]): void {
  if (state.options.fencing !== true) return
  // No view waits for the other processes any more. A late fence could stop a later start of their nodes.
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

/** Asks the fence again after a pause, which doubles each time up to 30 seconds. */
export function onFenceFailed(state: State, process: ProcessId): void {
  const fencing = state.waits.fencings.get(processKey(process))
  if (fencing?.state !== 'asked') return
  const pause = Math.min(PAUSE_MAX_MS, state.timing.heartbeatMs * 2 ** fencing.failures)
  fencing.state = 'failed'
  fencing.failures += 1
  fencing.askAgainAt = state.now + pause
  state.timers.set('fence', Math.min(state.timers.get('fence') ?? Infinity, fencing.askAgainAt))
}

export function askFenceAgain(state: State): void {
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
 * The instant from which neither the ghost nor a client of it can rely on its locks. `promisedUntil` is the
 * instant at which the voters' promises to the ghost have run out on any clock.
 */
export function harmlessFrom(state: State, key: string, promisedUntil: Instant): Instant {
  if (state.options.fencing !== true) return promisedUntil
  const answer = state.waits.fencings.get(key)?.state
  if (answer === 'fenced-with-clients') return state.now
  return answer === 'fenced' ? promisedUntil : Infinity
}
