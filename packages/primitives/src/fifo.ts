const COMPACT_AT = 256

/** A queue that can also be read in the middle. Every operation takes constant time on average. */
export class Fifo<Item> {
  /** The number of items. Only the queue changes it. */
  length = 0
  #items: (Item | undefined)[] = []
  #head = 0

  /** Adds an item behind all others. */
  push(item: Item): void {
    this.#items.push(item)
    this.length += 1
  }

  /** The oldest item. */
  get first(): Item | undefined {
    return this.#items[this.#head]
  }

  /** Removes and returns the oldest item. */
  take(): Item | undefined {
    if (this.length === 0) return undefined
    const { first } = this
    this.drop(1)
    return first
  }

  /** A copy of the items from `start` up to, but not including, `end`. */
  slice(start: number, end: number): Item[] {
    return this.#items.slice(this.#head + start, this.#head + end) as Item[]
  }

  /** Removes the `count` oldest items. */
  drop(count: number): void {
    const items = this.#items
    const head = this.#head + count
    // The array must not keep removed items in memory.
    for (let index = this.#head; index < head; index += 1) items[index] = undefined
    this.#head = head
    this.length -= count
    if (head < COMPACT_AT || head * 2 < items.length) return
    this.#items = items.slice(head)
    this.#head = 0
  }
}
