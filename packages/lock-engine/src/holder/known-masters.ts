import type { ResourceKey } from '../model/resource-key.ts'
import type { Mastery } from '../model/view.ts'

/**
 * Caches the masters of resources on which this node currently has no lock, to save a lookup on their next
 * use. A stale entry just causes a `not-master` reply. When the cache is full its older half is dropped, so
 * no LRU list is needed. A view change clears it.
 */
export class KnownMasters {
  readonly #limit: number
  #newer = new Map<ResourceKey, Mastery>()
  #older = new Map<ResourceKey, Mastery>()

  constructor(limit: number) {
    this.#limit = limit
  }

  remember(key: ResourceKey, mastery: Mastery): void {
    this.#newer.set(key, mastery)
    if (this.#newer.size * 2 < this.#limit) return
    this.#older = this.#newer
    this.#newer = new Map()
  }

  get(key: ResourceKey): Mastery | undefined {
    return this.#newer.get(key) ?? this.#older.get(key)
  }

  forget(key: ResourceKey): void {
    this.#newer.delete(key)
    this.#older.delete(key)
  }

  clear(): void {
    this.#newer.clear()
    this.#older.clear()
  }
}
