/** Chooses the fewest nodes to evict in order to resolve a partial partition. */
import type { NodeName } from '@holdfast/primitives'

/** A pair of nodes that cannot talk to each other, in at least one direction. */
export type BadLink = readonly [NodeName, NodeName]

export interface CoverProblem {
  readonly links: readonly BadLink[]
  /**
   * What a node is worth to the cluster. Among equally small sets, the set with the lowest sum is removed.
   */
  readonly worth: (node: NodeName) => number
  /** False when too few votes would stay after the removal. */
  readonly isAllowed: (removed: readonly NodeName[]) => boolean
}

/** The exact search tries all sets, so with more nodes than this the search is greedy. */
const EXACT_MAX = 12

/**
 * The smallest set of nodes whose removal leaves only good links: a minimum vertex cover of the bad links.
 * Empty when no such set is allowed.
 */
export function minimumVertexCover(problem: CoverProblem): readonly NodeName[] {
  const nodes = [...new Set(problem.links.flat())]
  return nodes.length <= EXACT_MAX ? exact(problem, nodes) : greedy(problem, nodes)
}

function covers(links: readonly BadLink[], removed: readonly NodeName[]): boolean {
  return links.every(([a, b]) => removed.includes(a) || removed.includes(b))
}

function exact(problem: CoverProblem, nodes: readonly NodeName[]): readonly NodeName[] {
  let best: readonly NodeName[] | undefined
  let bestWorth = Number.POSITIVE_INFINITY
  for (let mask = 1; mask < 2 ** nodes.length; mask += 1) {
    const removed = nodes.filter((_, index) => (mask >> index) % 2 === 1)
    if (best !== undefined && removed.length > best.length) continue
    const worth = removed.reduce((sum, node) => sum + problem.worth(node), 0)
    const isBetter = removed.length < (best?.length ?? 0) || worth < bestWorth
    if (!isBetter || !covers(problem.links, removed) || !problem.isAllowed(removed)) continue
    best = removed
    bestWorth = worth
  }
  return best ?? []
}

function greedy(problem: CoverProblem, nodes: readonly NodeName[]): readonly NodeName[] {
  const removed: NodeName[] = []
  const degree = (node: NodeName): number =>
    problem.links.filter(
      (link) => link.includes(node) && !removed.some((out) => link.includes(out)),
    ).length
  while (!covers(problem.links, removed)) {
    const [worst] = nodes.toSorted(
      (a, b) => degree(b) - degree(a) || problem.worth(a) - problem.worth(b),
    )
    if (worst === undefined) return []
    removed.push(worst)
  }
  return problem.isAllowed(removed) ? removed : []
}
