import { conflictsWith, type LockMode, rankOf } from '../model/lock-mode.ts'
import type { LockRange } from '../model/messages.ts'
import { SmallSet } from '../services/small-set.ts'
import { IntervalTree } from './interval-tree.ts'

/**
 * Granted locks that want blocking callbacks, indexed by mode so that notifying them needs no scan of other
 * locks.
 */
export class Listeners<Item extends object> {
  /** Locks that have all of the resource, and locks that have a part of it. */
  readonly #whole: (SmallSet<Item> | undefined)[] = []
  readonly #parts: (IntervalTree<Item> | undefined)[] = []

  add(item: Item, mode: LockMode, range: LockRange | undefined): void {
    const rank = rankOf(mode)
    if (range === undefined) {
      const whole = this.#whole[rank] ?? new SmallSet<Item>()
      whole.add(item)
      this.#whole[rank] = whole
    } else {
      const parts = this.#parts[rank] ?? new IntervalTree<Item>()
      parts.add(range, item)
      this.#parts[rank] = parts
    }
  }

  /** Does nothing for a lock that is not here. */
  delete(item: Item, mode: LockMode, range: LockRange | undefined): void {
    const rank = rankOf(mode)
    if (range === undefined) this.#whole[rank]?.delete(item)
    else this.#parts[rank]?.remove(range, item)
  }

  /** The locks that have all of the resource in that mode. */
  whole(mode: LockMode): Iterable<Item> & { readonly size: number } {
    return this.#whole[rankOf(mode)] ?? new SmallSet()
  }

  /** The locks that conflict with that mode on a part of the range, up to `limit`. */
  conflicting(
    mode: LockMode,
    range: LockRange | undefined,
    limit: number = Number.POSITIVE_INFINITY,
  ): readonly Item[] {
    const found: Item[] = []
    const isLast = (item: Item): boolean => found.push(item) >= limit
    for (const other of conflictsWith(mode)) {
      for (const item of this.whole(other)) if (isLast(item)) return found
      if (this.#parts[rankOf(other)]?.some(range, isLast) === true) return found
    }
    return found
  }
}
