import type { ResourceKey } from '../model/resource-key.ts'
import type { Mastery } from '../model/view.ts'

/**
 * The masters of resources on which this node has no lock at present, so that the next use of a name costs no
 * lookup. An entry may be out of date. Then the master answers `not-master`. When there are too many entries,
 * the older half goes at once, so no list by age is needed. A change of view clears all.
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
