/**
 * Limits the number of locks on this node. When a check finds the memory short, the limit falls a little below the present
 * number of locks. So programs have to unlock some locks before the node grants new ones.
 */
export class Room {
  readonly #limit: number
  #locksMax: number
  #isShort = false
  /** How many copies the node takes as a master. */
  #copiesMax = Number.POSITIVE_INFINITY

  constructor(limit: number) {
    this.#limit = limit
    this.#locksMax = limit
  }

  get locksMax(): number {
    return this.#locksMax
  }

  get isMemoryShort(): boolean {
    return this.#isShort
  }

  /** True when the node keeps more names without locks than it should. Then they go at once, and not after `idleMs`. */
  isCrowdedBy(idleNames: number): boolean {
    return this.#isShort || idleNames > this.#limit
  }

  /** Call this after each check of the memory, with the number of the node's own locks, and of its copies as a master. */
  onMemory(isShort: boolean, locks: number, copies = 0): void {
    const copiesMax = Math.min(this.#copiesMax, copies + this.#limit * SPARE_COPIES)
    this.#copiesMax = isShort ? copiesMax : Number.POSITIVE_INFINITY
    this.#isShort = isShort
    this.#locksMax = isShort
      ? Math.min(this.#limit, Math.floor(locks * SHARE_WHEN_SHORT))
      : this.#limit
  }

  /** False when the node, as a master, has no room for one more lock of another node. */
  takesCopy(copies: number): boolean {
    return copies < this.#copiesMax
  }

  /** Why there is no room for one more lock, and what to do about it. */
  fault(locks: number): string | undefined {
    if (locks < this.#locksMax) return undefined
    const why = this.#isShort
      ? `the memory of this node is short, and ${locks} locks are in it`
      : `this node has ${locks} locks already`
    return `${why}: unlock some, or use another node`
  }
}

/** When memory is short, the limit falls to this part of the present locks. */
const SHARE_WHEN_SHORT = 0.95
/** When memory is short, a master still takes this part of the limit as new copies, so other nodes can lock. */
const SPARE_COPIES = 1 / 32
