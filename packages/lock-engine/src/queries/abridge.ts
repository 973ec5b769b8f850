/** Shortens the locks of a crowded resource for the filter `first`, so that a reply does not grow with its queues. */

import { chain, iterateBounded } from '@holdfast/primitives/internal'
import { blockingHolders } from '../master/blockers.ts'
import type { LockWalk } from '../master/lock-walk.ts'
import type { MasterCopy, Resource } from '../master/resource.ts'
import { permitLabel } from '../model/permits.ts'

/** A lock as it was when the walk passed it. It stands for others too, so it is listed even if it has ended since. */
export type Sample = Placed & { readonly alike: number }
type Placed = MasterCopy & { readonly position: number | undefined }

/** For so many calls at the head, a blocking holder is listed wherever it is. */
const explainedMax = 8

/** Yields the `first` of the holders and of each queue, and then the oldest of each group of the others. */
export function* abridge(
  resource: Resource,
  copies: Iterable<MasterCopy | undefined>,
  { first, walk }: { readonly first: number; readonly walk: LockWalk },
): Generator<MasterCopy | undefined, void> {
  const heads = iterateBounded(
    chain<MasterCopy>(resource.converting, resource.waiting),
    explainedMax,
  )
  const blockers = new Set([...heads].flatMap((call) => [...blockingHolders(call, 1)]))
  const listed = { granted: 0, converting: 0, waiting: 0 }
  const groups = new Map<string, { oldest: Placed; count: number }>()
  for (const copy of copies) {
    if (
      copy === undefined ||
      listed[copy.queue]++ < first ||
      blockers.has(copy) ||
      isPermit(copy)
    ) {
      yield copy
      continue
    }
    const key = groupOf(copy)
    const group = groups.get(key)
    if (group === undefined) groups.set(key, { oldest: sampleOf(copy, walk), count: 1 })
    else if (copy.since < group.oldest.since) group.oldest = sampleOf(copy, walk)
    if (group !== undefined) group.count += 1
    yield undefined
  }
  for (const { oldest, count } of groups.values()) yield { ...oldest, alike: count - 1 } as Sample
}

export function isSample(copy: MasterCopy): copy is Sample {
  return 'alike' in copy
}

function sampleOf(copy: MasterCopy, { position }: LockWalk): Placed {
  return { ...copy, position } as Placed
}

/** What a semaphore's permit counts for depends on its range. */
function isPermit({ label, granted }: MasterCopy): boolean {
  return label === permitLabel && granted !== undefined
}

function groupOf({ holder, session, granted, wanted, traits, owner }: MasterCopy): string {
  return `${holder} ${session} ${granted} ${wanted?.mode} ${traits} ${owner === undefined}`
}
