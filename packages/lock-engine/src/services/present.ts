/**
 * Walks a map that may grow meanwhile, and ends however fast it grows. An entry that is there all the time comes exactly
 * once. Some of the later ones may come, too.
 */
export function* presentIn<Entry>(entries: Iterable<Entry>, size: number): Generator<Entry, void> {
  let left = size
  for (const entry of entries) {
    if (left === 0) return
    left -= 1
    yield entry
  }
}
