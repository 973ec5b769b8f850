import { fnv1a } from './random.ts'

/** So many entries need no shard, and keep the order of their insertion. */
const FIRST_MAX = 8_192
/** A small map is copied after so many deletions. `BusyMap` says why. */
const DELETIONS_MAX = 4_096
const SHARD_MASK = 255
/** Neighbouring numbers share a shard, because they are mostly used together. */
const RUN_BITS = 8

/**
 * A map for millions of entries. A `Map` that grows or shrinks rehashes all its entries in one step. This one spreads
 * them over many small maps, and never moves an entry.
 *
 * An empty one is never asked, because V8 internalizes each new string that it looks up, at several times the cost of a lookup.
 */
export class ShardedMap<Key extends string | number, Value> {
  /** The number of entries. Only the map changes it. */
  size = 0
  #first = new Map<Key, Value>()
  #shards: Map<Key, Value>[] | undefined
  #deletions = 0
  /** How many iterations are under way. They must see each deletion, so `#first` stays meanwhile. */
  #readers = 0

  /** The value of this key. `undefined` when the map does not have the key. */
  get(key: Key): Value | undefined {
    if (this.size === 0) return undefined
    return (this.#shards === undefined ? this.#first : this.#mapOf(key)).get(key)
  }

  /** True when the map has the key, whatever its value. */
  has(key: Key): boolean {
    return this.size > 0 && this.#mapOf(key).has(key)
  }

  /** Adds an entry, or replaces the value of an existing one. */
  set(key: Key, value: Value): void {
    if (this.size === FIRST_MAX)
      this.#shards ??= Array.from({ length: SHARD_MASK + 1 }, () => new Map())
    const map = this.#shards === undefined ? this.#first : this.#mapOf(key)
    this.size -= map.size
    this.size += map.set(key, value).size
  }

  /** Returns false when there was no such entry. */
  delete(key: Key): boolean {
    if (this.size === 0) return false
    if (!(this.#shards === undefined ? this.#first : this.#mapOf(key)).delete(key)) return false
    this.size -= 1
    this.#deletions += 1
    if (this.size !== this.#first.size || this.size >= FIRST_MAX / 2) return true
    this.#shards = undefined
    if (this.#deletions < DELETIONS_MAX || this.#readers > 0) return true
    this.#deletions = 0
    this.#first = new Map(this.#first)
    return true
  }

  #mapOf(key: Key): Map<Key, Value> {
    if (this.#shards === undefined || this.#first.has(key)) return this.#first
    const hash = typeof key === 'string' ? fnv1a(key) : (key as number)
    return this.#shards[(hash >>> RUN_BITS) & SHARD_MASK] as Map<Key, Value>
  }

  /**
   * The entries, which may come and go meanwhile. One that is there all the time comes exactly once, and an added
   * one may come. The iteration ends however fast the map grows.
   */
  entries(): Generator<[Key, Value], void> {
    return this.#read((map) => map.entries())
  }

  /** The keys, as in `entries`. */
  keys(): Generator<Key, void> {
    return this.#read((map) => map.keys())
  }

  /** The values, as in `entries`. */
  values(): Generator<Value, void> {
    return this.#read((map) => map.values())
  }

  *#read<Item>(itemsOf: (map: Map<Key, Value>) => Iterable<Item>): Generator<Item, void> {
    const maps = [this.#first, ...(this.#shards ?? [])]
    this.#readers += 1
    try {
      for (const { map, size } of maps.map((one) => ({ map: one, size: one.size }))) {
        let left = size
        for (const item of itemsOf(map)) {
          if (left === 0) break
          left -= 1
          yield item
        }
      }
    } finally {
      this.#readers -= 1
    }
  }
}
