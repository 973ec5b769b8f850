import { ShardedMap } from './sharded-map.ts'

/**
 * Each key hashes to a bucket of a few slots. A lookup reads only those, so no choice of keys can slow it
 * down.
 */
const SLOT_BITS = 3
const SLOTS_OF_KEY = 1 << SLOT_BITS
/** A table up to this size never shrinks, because it may fill up again. */
const SLOTS_REUSED = 1_024
/** The table stops growing here, because a resize moves all its entries in one step. */
const SLOTS_MAX = 32_768
/** Sorting so many takes about a millisecond. */
const SORTED_MAX = 10_000
/** Marks a free slot. */
const FREE = -1
/** The result of `slotOf` for a full bucket without the key. */
const FULL = ~SLOTS_MAX

/**
 * A map from whole numbers, for entries that come and go quickly. Each step takes constant time.
 *
 * A `Map` is many times slower here. When many of its entries were deleted, V8 moves the others to a new table.
 * The old table keeps a pointer to the new one. One old table that survives a full garbage collection then
 * keeps all later tables with their values, until the next full collection.
 */
export class NumberMap<Value> {
  #keys: number[] = []
  #values: (Value | undefined)[] = []
  #size = 0
  /** The right shift that turns a hash into a bucket index. */
  #shift = 0
  /** The entries that found no free slot. */
  #others = new ShardedMap<number, Value>()
  #othersSize = 0

  constructor() {
    this.#resize(2 * SLOTS_OF_KEY)
  }

  get size(): number {
    return this.#size + this.#othersSize
  }

  /** The value of this key. `undefined` when the map does not have the key. */
  get(key: number): Value | undefined {
    const slot = slotOf(key, this.#keys, this.#shift)
    if (slot >= 0) return this.#values[slot]
    return this.#othersSize === 0 ? undefined : this.#others.get(key)
  }

  /** True when the map has the key, whatever its value. */
  has(key: number): boolean {
    if (slotOf(key, this.#keys, this.#shift) >= 0) return true
    return this.#othersSize > 0 && this.#others.has(key)
  }

  /** Adds an entry, or replaces the value of an existing one. */
  set(key: number, value: Value): void {
    const slot = slotOf(key, this.#keys, this.#shift)
    if (slot >= 0) this.#values[slot] = value
    else if (slot === FULL || (this.#othersSize > 0 && this.#others.has(key))) {
      this.#others.set(key, value)
      this.#othersSize = this.#others.size
    } else {
      this.#keys[~slot] = key
      this.#values[~slot] = value
      this.#size += 1
      const slots = this.#keys.length
      if (this.#size * 3 > slots * 2 && slots < SLOTS_MAX) this.#resize(slots * 2)
    }
  }

  /** Returns false when there was no such entry. */
  delete(key: number): boolean {
    const slot = slotOf(key, this.#keys, this.#shift)
    if (slot < 0) {
      const isOther = this.#othersSize > 0 && this.#others.delete(key)
      if (isOther) this.#othersSize -= 1
      return isOther
    }
    this.#keys[slot] = FREE
    this.#values[slot] = undefined
    this.#size -= 1
    const slots = this.#keys.length
    if (this.#size * 8 < slots && slots > SLOTS_REUSED) this.#resize(slots / 2)
    return true
  }

  /** Deletes all entries. */
  clear(): void {
    this.#others = new ShardedMap()
    this.#othersSize = 0
    this.#keys = []
    this.#resize(2 * SLOTS_OF_KEY)
  }

  /** The keys, in ascending order. */
  keys(): readonly number[] {
    const keys = this.#others.size === 0 ? [] : [...this.#others.keys()]
    for (const key of this.#keys) if (key !== FREE) keys.push(key)
    // A typed array sorts many times faster, but creating it costs more than sorting a few keys.
    if (keys.length <= 32) return keys.sort((a, b) => a - b)
    return Array.from(new Float64Array(keys).sort())
  }

  /**
   * The keys, one by one, so that a caller can read a large map in chunks. Only a small map gives them in
   * order. A key that stays in the map comes exactly once. One that is added or deleted meanwhile may come.
   */
  *scan(): Generator<number, void> {
    if (this.size <= SORTED_MAX) return yield* this.keys()
    // An entry changes its slot only in a resize, which leaves this array as it is.
    const [keys, shift] = [this.#keys, this.#shift]
    for (const key of this.#others.keys()) if (slotOf(key, keys, shift) < 0) yield key
    for (let step = 0; step < keys.length; step += SLOTS_OF_KEY) {
      // In the order of their hashes, the keys would overfill the first buckets of a map that receives them.
      const first = Math.imul(step, 0x9e3779b1) & (keys.length - 1)
      for (let slot = first; slot < first + SLOTS_OF_KEY; slot += 1)
        if (keys[slot] !== FREE) yield keys[slot] as number
    }
  }

  /** The values, in key order. */
  values(): readonly Value[] {
    return this.keys().map((key) => this.get(key) as Value)
  }

  /** The values. Unordered for a very large map, because sorting would take too long. */
  each(): readonly Value[] {
    if (this.size <= SORTED_MAX) return this.values()
    const values = [...this.#others.values()]
    for (let slot = 0; slot < this.#keys.length; slot += 1) {
      if (this.#keys[slot] !== FREE) values.push(this.#values[slot] as Value)
    }
    return values
  }

  #resize(slots: number): void {
    const keys = this.#keys
    const values = this.#values
    this.#keys = new Array<number>(slots).fill(FREE)
    this.#values = new Array<Value | undefined>(slots).fill(undefined)
    this.#shift = 32 - Math.log2(slots / SLOTS_OF_KEY)
    this.#size = 0
    for (let at = 0; at < keys.length; at += 1) {
      if (keys[at] !== FREE) this.set(keys[at] as number, values[at] as Value)
    }
  }
}

/** The slot of the key. Without one, the complement of a free slot of its bucket, or else `FULL`. */
function slotOf(key: number, keys: readonly number[], shift: number): number {
  // Neighbouring numbers get slots that are far from each other.
  const first = (Math.imul(key, 0x9e3779b1) >>> shift) << SLOT_BITS
  let free = FULL
  for (let slot = first; slot < first + SLOTS_OF_KEY; slot += 1) {
    const found = keys[slot]
    if (found === key) return slot
    if (found === FREE && free === FULL) free = ~slot
  }
  return free
}
