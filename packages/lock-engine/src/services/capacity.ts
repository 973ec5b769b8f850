/**
 * Admission control: limits the number of locks on this node. Under memory pressure the limit drops slightly
 * below the current count, so programs must release some locks before new ones are granted.
 */
export class Capacity {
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

  /** True if the node caches too many idle names. They are then retired immediately, not after `idleMs`. */
  hasTooManyIdle(idleNames: number): boolean {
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

  /** False if this master has no capacity for another remote lock. */
  takesCopy(copies: number): boolean {
    return copies < this.#copiesMax
  }

  /** An actionable error message if there is no capacity for another lock. */
  error(locks: number): string | undefined {
    if (locks < this.#locksMax) return undefined
    const why = this.#isShort
      ? `the memory of this node is short, and ${locks} locks are in it`
      : `this node has ${locks} locks already`
    return `${why}: unlock some, or use another node`
  }
}

/** Under memory pressure, the limit drops to this fraction of the current lock count. */
const SHARE_WHEN_SHORT = 0.95
/**
 * Under memory pressure, a master still accepts this fraction of the limit as new copies, so that other nodes
 * can lock.
 */
const SPARE_COPIES = 1 / 32
