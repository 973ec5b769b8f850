/**
 * Iterates over a map that may grow meanwhile, and terminates however fast it grows. An entry that exists
 * throughout is yielded exactly once. Entries added later may be yielded too.
 */
export function* iterateBounded<Entry>(
  entries: Iterable<Entry>,
  size: number,
): Generator<Entry, void> {
  let left = size
  for (const entry of entries) {
    if (left === 0) return
    left -= 1
    yield entry
  }
}

/** Joins lists without copying them. */
export function* chain<Item>(...lists: readonly Iterable<Item>[]): Generator<Item, void> {
  for (const list of lists) yield* list
}
