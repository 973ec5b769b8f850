import { defaultLimits } from '../model/limits.ts'

/**
 * Admission control: limits the number of locks on this node. Under memory pressure the limit drops slightly
 * below the current count, so programs must release some locks before new ones are granted.
 *
 * That limit is for new locks. Locks that fail over have a reserve above it, which only memory bounds.
 */
export class Capacity {
  readonly #limit: number
  #locksMax: number
  #isShort = false
  /** How many copies the node takes as a master. */
  #copiesMax = Number.POSITIVE_INFINITY
  readonly #locksInMemory: number
  /** Where the reserve ends while memory is short. */
  #shortReserveEnd = Number.POSITIVE_INFINITY

  constructor(limit: number, locksInMemory: number = defaultLimits.locksMax) {
    this.#limit = limit
    this.#locksMax = limit
    this.#locksInMemory = locksInMemory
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
    const reserveEnd = Math.min(this.#shortReserveEnd, locks + this.#locksInMemory * SHORT_RESERVE)
    this.#shortReserveEnd = isShort ? reserveEnd : Number.POSITIVE_INFINITY
    this.#isShort = isShort
    this.#locksMax = isShort
      ? Math.min(this.#limit, Math.floor(locks * SHARE_WHEN_SHORT))
      : this.#limit
  }

  /** False if this master has no capacity for another remote lock. */
  takesCopy(copies: number): boolean {
    return copies < this.#copiesMax
  }

  /**
   * True if a session may fail over with `size` locks, after which the node has `locks`. It may take no more of the
   * reserve than stays free, so a large session leaves room for smaller ones.
   */
  takesFailover(size: number, locks: number): boolean {
    const reserveEnd = RESERVE_FACTOR * Math.max(this.#limit, this.#locksInMemory)
    return size <= FEW_LOCKS || size <= Math.min(reserveEnd, this.#shortReserveEnd) - locks
  }

  /** The same for a repeated request. No master can confirm that it is one, so it gets less of the reserve. */
  takesRepeat(size: number, locks: number): boolean {
    return size <= FEW_LOCKS || (locks <= 2 * this.#limit && this.takesFailover(size, locks))
  }

  /** An actionable error message if there is no capacity for another lock. */
  error(locks: number): string | undefined {
    if (locks < this.#locksMax) return undefined
    const why = this.#isShort
      ? `the memory of this node is short, and it has ${locks} locks beside the cluster's tickets and markers`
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
/** Enough for the locks of three full nodes. Compact ones fit easily, and others make memory short before that. */
const RESERVE_FACTOR = 4
/** Under memory pressure, the reserve is this fraction of the locks that fit into memory. */
const SHORT_RESERVE = 1 / 8
/** So many locks always fail over. They cost about as much as their connection, and those are limited. */
const FEW_LOCKS = 16
