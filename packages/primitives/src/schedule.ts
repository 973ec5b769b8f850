import type { Instant } from './instant.ts'

interface Entry<Item> {
  readonly at: Instant
  readonly item: Item
}

/** From this size on, the heap removes stale items from time to time. */
const sweptFrom = 64

/**
 * Items that are due at some time, earliest first: a binary heap. Stale items stay in the heap until they reach
 * the top, or until the heap has doubled since it was last swept. So at most about half of the heap is stale.
 */
export class Schedule<Item> {
  /** Once an item is stale, it stays stale. */
  readonly #isCurrent: (item: Item) => boolean
  #heap: Entry<Item>[] = []
  #sweepAt = sweptFrom

  constructor(isCurrent: (item: Item) => boolean) {
    this.#isCurrent = isCurrent
  }

  /** Stale items included. */
  get size(): number {
    return this.#heap.length
  }

  /** Adds an item that is due at that instant. */
  add(item: Item, at: Instant): void {
    if (this.#heap.length >= this.#sweepAt) this.#sweep()
    this.#rise({ at, item })
  }

  /** Forgets all items. */
  clear(): void {
    this.#heap = []
    this.#sweepAt = sweptFrom
  }

  #sweep(): void {
    const current = this.#heap.filter(({ item }) => this.#isCurrent(item))
    // A sorted list is a heap.
    this.#heap = current.sort((a, b) => a.at - b.at)
    this.#sweepAt = Math.max(sweptFrom, 2 * current.length)
  }

  /** When the earliest item is due. */
  next(): Instant | undefined {
    return this.#first()?.at
  }

  /** The earliest item. It stays in the schedule. */
  peek(): Item | undefined {
    return this.#first()?.item
  }

  /** Takes the earliest item, if it is due. */
  takeDue(now: Instant): Item | undefined {
    const first = this.#first()
    if (first === undefined || first.at > now) return undefined
    this.#dropFirst()
    return first.item
  }

  #first(): Entry<Item> | undefined {
    let first = this.#heap[0]
    while (first !== undefined && !this.#isCurrent(first.item)) {
      this.#dropFirst()
      first = this.#heap[0]
    }
    return first
  }

  #dropFirst(): void {
    const last = this.#heap.pop()
    if (last !== undefined && this.#heap.length > 0) this.#sink(last)
  }

  #rise(entry: Entry<Item>): void {
    const heap = this.#heap
    let index = heap.length
    heap.push(entry)
    while (index > 0) {
      const parent = (index - 1) >> 1
      const above = heap[parent]
      if (above === undefined || above.at <= entry.at) break
      heap[index] = above
      heap[parent] = entry
      index = parent
    }
  }

  #sink(entry: Entry<Item>): void {
    const heap = this.#heap
    let index = 0
    for (;;) {
      const left = 2 * index + 1
      const [a, b] = [heap[left], heap[left + 1]]
      const child = b !== undefined && a !== undefined && b.at < a.at ? left + 1 : left
      const below = heap[child]
      if (below === undefined || below.at >= entry.at) break
      heap[index] = below
      index = child
    }
    heap[index] = entry
  }
}
