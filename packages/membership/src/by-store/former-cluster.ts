/**
 * The wait of a former member on a record that does not continue its cluster (`../register/former-membership.ts`).
 *
 * Invariant: it grants nothing until that cluster has not written for its outage time. Only an unbroken watch shows
 * that, and a crash loop has none. So the process may first evict the members that it remembers, which ends their
 * writes. It then waits for them as for any evicted member (`ghosts.ts`), and that wait outlasts a restart.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import type { ProcessId } from '../model/view.ts'
import { declaredOverAt } from './dead-processes.ts'
import type { FoundRecord, StoreState } from './store-state.ts'

/** When the former cluster has stopped by itself, or by an operator's word. */
export function formerClusterOverAt(state: StoreState): Instant {
  return Math.min(afterWait(state, 'watchedSince'), declaredOverAt(state))
}

/** When a takeover may evict it. Without members the record calls for a first start, which evicts nobody. */
export function formerEvictionAt(state: StoreState, { record }: FoundRecord): Instant {
  const canEvict = record?.view.members.length && state.deaths.formerCluster?.survivors.length
  return canEvict ? afterWait(state, 'knownSince') : formerClusterOverAt(state)
}

/** Whom a takeover must evict beyond the record's members, and for how long they may still act. */
export function formerSurvivors(state: StoreState): {
  readonly processes: readonly ProcessId[]
  readonly actMs: Millis
} {
  const actMs = Math.max(0, Math.ceil(formerClusterOverAt(state) - state.now))
  return { processes: actMs > 0 ? (state.deaths.formerCluster?.survivors ?? []) : [], actMs }
}

/** Members that answer a probe have just written, to whatever store. */
function afterWait(
  { deaths, visibility }: StoreState,
  start: 'watchedSince' | 'knownSince',
): Instant {
  if (deaths.formerCluster === undefined) return Number.NEGATIVE_INFINITY
  const since = deaths.formerCluster[start]
  return Math.max(since, visibility.answeredAt ?? since) + deaths.formerCluster.waitMs
}
