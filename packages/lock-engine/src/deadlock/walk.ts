import type { Queue } from '@holdfast/primitives/internal'
import type { MasterCopy } from '../master/resource.ts'

/**
 * Visits the locks of a queue that may change between two steps. Returns false when the lock at which the walk
 * had paused was moved. Then the walk has not visited all locks.
 */
export function* walk(
  queue: Queue<MasterCopy>,
  visit: (copy: MasterCopy) => void,
): Generator<undefined, boolean> {
  for (let copy = queue.first; copy !== undefined; copy = copy.behind) {
    const { version } = copy
    visit(copy)
    yield undefined
    if (copy.version !== version || !copy.placed) return false
  }
  return true
}
