import type { LockRange } from '@holdfast/session/internal'

/** A change moves the items of one chunk, and so costs about the same for any number of items. */
const CHUNK_MAX = 256

/** Ranges that do not overlap, in the order of their starts. */
export class SortedRanges<Item extends LockRange> {
  /** No chunk is empty. */
  readonly #chunks: Item[][] = []

  get first(): Item | undefined {
    return this.#chunks[0]?.[0]
  }

  get last(): Item | undefined {
    return this.#chunks.at(-1)?.at(-1)
  }

  all(): readonly Item[] {
    return this.#chunks.flat()
  }

  /** The items that overlap the range, or lie directly before or behind it. */
  around({ start, end }: LockRange): readonly Item[] {
    const [from, to] = [start - 1n, end + 1n]
    const found: Item[] = []
    for (let at = this.#chunkFor(from); at < this.#chunks.length; at += 1) {
      const chunk = this.#chunks[at] as Item[]
      for (let position = indexIn(chunk, from); position < chunk.length; position += 1) {
        const item = chunk[position] as Item
        if (item.start > to) return found
        found.push(item)
      }
    }
    return found
  }

  /** The item must overlap no other. */
  add(item: Item): void {
    const at = this.#chunkFor(item.start)
    const chunk = this.#chunks[at]
    if (chunk === undefined) {
      this.#chunks.push([item])
      return
    }
    chunk.splice(indexIn(chunk, item.start), 0, item)
    if (chunk.length > CHUNK_MAX) this.#chunks.splice(at + 1, 0, chunk.splice(CHUNK_MAX / 2))
  }

  /** The item must be there. */
  delete(item: Item): void {
    const at = this.#chunkFor(item.start)
    const chunk = this.#chunks[at] as Item[]
    chunk.splice(indexIn(chunk, item.start), 1)
    if (chunk.length === 0) this.#chunks.splice(at, 1)
  }

  /** The first chunk that ends at or after the position, or else the last one. */
  #chunkFor(position: bigint): number {
    const chunks = this.#chunks
    return firstOf(
      chunks.length - 1,
      (at) => ((chunks[at] as Item[]).at(-1) as Item).end >= position,
    )
  }
}

/** The index of the first item that ends at or after the position. */
function indexIn(chunk: readonly LockRange[], position: bigint): number {
  return firstOf(chunk.length, (at) => (chunk[at] as LockRange).end >= position)
}

/** A binary search below `count`. Returns `count` when the test is never true. */
function firstOf(count: number, test: (at: number) => boolean): number {
  let [low, high] = [0, count]
  while (low < high) {
    const middle = (low + high) >>> 1
    if (test(middle)) high = middle
    else low = middle + 1
  }
  return low
}
