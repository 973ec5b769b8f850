/** The links of an item to its neighbours. Only the queue changes them. */
export interface Queued<Item> {
  before: Item | undefined
  behind: Item | undefined
}

/**
 * An intrusive doubly linked list. Adding, removing and finding the first item take constant time. (A `Map`
 * or `Set` is slower: finding its first entry skips all deleted ones.) An item is in at most one queue, and
 * the caller that removes it must know which.
 */
export class Queue<Item extends Queued<Item>> {
  #first: Item | undefined
  #last: Item | undefined
  #size = 0

  get first(): Item | undefined {
    return this.#first
  }

  get last(): Item | undefined {
    return this.#last
  }

  get size(): number {
    return this.#size
  }

  /** Adds an item at the end. */
  addLast(item: Item): void {
    item.before = this.#last
    if (this.#last === undefined) this.#first = item
    else this.#last.behind = item
    this.#last = item
    this.#size += 1
  }

  /** Adds an item at the beginning. */
  addFirst(item: Item): void {
    item.behind = this.#first
    if (this.#first === undefined) this.#last = item
    else this.#first.before = item
    this.#first = item
    this.#size += 1
  }

  /** Adds an item before `next`, which is in this queue. */
  addBefore(item: Item, next: Item): void {
    item.before = next.before
    item.behind = next
    if (next.before === undefined) this.#first = item
    else next.before.behind = item
    next.before = item
    this.#size += 1
  }

  /** Removes an item of this queue. */
  remove(item: Item): void {
    const { before, behind } = item
    if (before === undefined) this.#first = behind
    else before.behind = behind
    if (behind === undefined) this.#last = before
    else behind.before = before
    item.before = undefined
    item.behind = undefined
    this.#size -= 1
  }

  /** The first item for which `isMeant` is true. */
  find(isMeant: (item: Item) => boolean): Item | undefined {
    for (const item of this) if (isMeant(item)) return item
    return undefined
  }

  /** During iteration only the current item may be removed. */
  *[Symbol.iterator](): Iterator<Item> {
    for (let item = this.#first; item !== undefined;) {
      const { behind } = item
      yield item
      item = behind
    }
  }
}
