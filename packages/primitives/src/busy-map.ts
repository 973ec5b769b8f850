/** `BusyMap` starts a new `Map` after this many deletions. */
const DELETIONS_MAX = 4_096
/** A larger map is not copied, because that would take too long. V8 seldom replaces its table. */
const COPIED_MAX = 1_024
/** A `Map` rehashes all its entries in one step, so none gets more than these. */
const SEGMENT_MAX = 32_768

/**
 * A map in the order of insertion, for entries that come and go quickly.
 *
 * V8 moves the entries of such a `Map` to a new table again and again, and each table points to the next one.
 * A table in the old generation of the heap keeps all later tables and their deleted values, until
 * the next full garbage collection. This class ends that chain from time to time, by starting a new `Map`.
 *
 * A lookup in a large map tries one segment after another. For millions of entries, use `ShardedMap`, which also
 * says why an empty map is never asked.
 */
export class BusyMap<Key, Value extends object> {
  #map = new Map<Key, Value>()
  /** The segments before `#map`, oldest first. They get no new keys. */
  #older: readonly Map<Key, Value>[] | undefined
  #olderSize = 0
  #deletions = 0

  /** The number of entries. */
  get size(): number {
    return this.#map.size + this.#olderSize
  }

  /** The value of this key. `undefined` when the map does not have the key. */
  get(key: Key): Value | undefined {
    if (this.size === 0) return undefined
    return this.#map.get(key) ?? (this.#older && this.#olderWith(key))?.get(key)
  }

  /** True when the map has the key. */
  has(key: Key): boolean {
    return this.get(key) !== undefined
  }

  #olderWith(key: Key): Map<Key, Value> | undefined {
    return this.#older?.find((segment) => segment.has(key))
  }

  /** Adds an entry at the end, or replaces the value of an existing one. */
  set(key: Key, value: Value): void {
    const segment = (this.#older && this.#olderWith(key)) ?? this.#map
    segment.set(key, value)
    if (this.#map.size < SEGMENT_MAX) return
    this.#older = [...(this.#older ?? []), this.#map]
    this.#olderSize += SEGMENT_MAX
    this.#map = new Map()
  }

  /** Deletes the entry, if there is one. */
  delete(key: Key): void {
    if (!this.#map.delete(key) && this.#older !== undefined) this.#deleteOlder(key)
    this.#deletions += 1
    if (this.#deletions < DELETIONS_MAX || this.#map.size > COPIED_MAX) return
    this.#deletions = 0
    this.#map = new Map(this.#map)
  }

  #deleteOlder(key: Key): void {
    const segment = this.#olderWith(key)
    if (segment?.delete(key) !== true) return
    this.#olderSize -= 1
    if (segment.size > 0) return
    this.#older = this.#olderSize === 0 ? undefined : this.#older?.filter((one) => one !== segment)
  }

  /**
   * The values, oldest first. Entries may come and go meanwhile. An entry that is there all the time comes
   * exactly once, a deleted one does not come, and an added one may be left out.
   */
  *values(): Generator<Value, void> {
    const map = this.#map
    for (const segment of this.#older ?? []) yield* segment.values()
    for (const [key, value] of map) {
      const present = map === this.#map ? value : this.get(key)
      if (present !== undefined) yield present
    }
  }
}
