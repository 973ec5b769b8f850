/** Chooses which lockspaces get their own metric label, to bound cardinality. */
import type { Census, SpaceCensus } from '@holdfast/lock-engine/internal'
import { writeName } from '@holdfast/lock-engine/internal/script'

const NAMED_MAX = 100
/** The label that aggregates all remaining lockspaces. */
const OTHERS = '(others)'

/**
 * Counts by label. Lockspaces with the oldest waiters get their own label first, then those with the most
 * locks.
 */
export function byLockspace(
  { spaces }: Census,
  mayRead: (space: string) => boolean,
): ReadonlyMap<string, SpaceCensus> {
  const sorted = [...spaces].sort(
    ([, a], [, b]) => a.waitingSince - b.waitingSince || b.waiters - a.waiters || b.held - a.held,
  )
  const labelled = new Map<string, SpaceCensus>()
  labelled.set(OTHERS, { held: 0, waiters: 0, waitingSince: Number.POSITIVE_INFINITY })
  for (const [space, counts] of sorted) {
    const isNamed = space !== undefined && labelled.size <= NAMED_MAX && mayRead(space)
    const label = isNamed ? writeName(space) : OTHERS
    const known = labelled.get(label)
    labelled.set(label, known === undefined ? counts : sumOf(known, counts))
  }
  return labelled
}

function sumOf(a: SpaceCensus, b: SpaceCensus): SpaceCensus {
  const waitingSince = Math.min(a.waitingSince, b.waitingSince)
  return { held: a.held + b.held, waiters: a.waiters + b.waiters, waitingSince }
}
