import type { NodeId } from '@holdfast/primitives'
import type { Tree } from '../master/resource.ts'
import type { ClusterView } from '../services/services.ts'
import type { Interest } from './activity.ts'

/**
 * Counts the locks of a tree, and finds the node that holds all of them, if there is one. Returns nothing for a tree
 * that is not open, or is mastered by hash. The count stops above `locksMax`, because so large a tree does not move.
 */
export function interestIn(
  engine: ClusterView,
  tree: Tree | undefined,
  locksMax: number,
): Interest | undefined {
  if (tree?.state !== 'open' || tree.byHash) return undefined
  if (engine.attributesOf(tree.key).mastering === 'hash') return undefined
  return interestOf(tree, locksMax)
}

function interestOf({ resources }: Tree, locksMax: number): Interest {
  let locks = 0
  const holders = new Set<NodeId>()
  for (const resource of resources) {
    for (const { holder } of resource.copies()) {
      locks += 1
      if (locks > locksMax) return { locks, soleHolder: undefined }
      if (holders.size < 2) holders.add(holder)
    }
  }
  const [first] = holders
  return { locks, soleHolder: holders.size === 1 ? first : undefined }
}
