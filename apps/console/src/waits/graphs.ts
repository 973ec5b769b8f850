/** Algorithms on a wait-for graph, whatever its vertices are. */

/**
 * Graph reduction: the vertices that remain after repeatedly removing each that can proceed. A vertex waits for
 * all of its successors, or with `needsOne` for any of them.
 */
export function stuckAmong<V>(
  starts: readonly V[],
  next: (vertex: V) => readonly V[],
  needsOne: (vertex: V) => boolean = () => false,
): ReadonlySet<V> {
  const waitersOf = new Map<V, V[]>(starts.map((vertex) => [vertex, []]))
  const needs = new Map<V, number>()
  // Both loops also visit the vertices that they add.
  for (const vertex of waitersOf.keys()) {
    const all = next(vertex)
    needs.set(vertex, Math.min(all.length, needsOne(vertex) ? 1 : Infinity))
    for (const one of all) {
      if (!waitersOf.has(one)) waitersOf.set(one, [])
      waitersOf.get(one)?.push(vertex)
    }
  }
  const free = [...needs.keys()].filter((vertex) => needs.get(vertex) === 0)
  for (const vertex of free) {
    for (const waiter of waitersOf.get(vertex) ?? []) {
      const left = (needs.get(waiter) as number) - 1
      needs.set(waiter, left)
      if (left === 0) free.push(waiter)
    }
  }
  return new Set([...needs].filter(([, left]) => left > 0).map(([vertex]) => vertex))
}

/** Iterative depth-first search. Each vertex is in at most one cycle. */
export function* cyclesOf<V>(
  starts: readonly V[],
  next: (vertex: V) => readonly V[],
): Iterable<V[]> {
  /** The depth of each visited vertex on the current path; -1 once it has left the path. */
  const depths = new Map<V, number>()
  const path: { readonly vertex: V; readonly edges: Iterator<V> }[] = []
  const leaveFrom = (depth: number): V[] => {
    const left = path.splice(depth).map(({ vertex }) => vertex)
    for (const vertex of left) depths.set(vertex, -1)
    return left
  }
  for (const roots = starts.values(); ;) {
    const { done, value: vertex } = (path.at(-1)?.edges ?? roots).next()
    if (done === true && path.length === 0) return
    if (done === true) {
      leaveFrom(-1)
      continue
    }
    const depth = depths.get(vertex)
    if (depth === undefined)
      depths.set(vertex, path.push({ vertex, edges: next(vertex).values() }) - 1)
    else if (depth >= 0) yield leaveFrom(depth)
  }
}
