import { invariant } from '@holdfast/primitives/internal'
import { conflictsWith, type LockMode, lockModes, rankOf } from '../model/lock-mode.ts'
import type { LockRange } from '../model/messages.ts'
import { IntervalTree } from './interval-tree.ts'

/** The field of a lock that decides, besides mode and range, whether two locks conflict. */
export interface Claimant {
  /** Locks of one owner never conflict. */
  readonly owner: string | undefined
}

/**
 * An index of the modes and ranges (*claims*) that a set of locks hold or want, for finding conflicts without
 * a scan. Whole-resource locks are counted by mode; range locks are in one interval tree per mode.
 */
export class Claims<Item extends Claimant> {
  /** How many locks have all of the resource, by rank of the mode. */
  #whole: number[] | undefined
  /** The same for each owner. */
  #owners: Map<string, number[]> | undefined
  #parts: (IntervalTree<Item> | undefined)[] | undefined

  add(item: Item, mode: LockMode, range: LockRange | undefined): void {
    if (range === undefined) this.#count(item, mode, 1)
    else this.#partsOf(rankOf(mode)).add(range, item, item.owner ?? item)
  }

  remove(item: Item, mode: LockMode, range: LockRange | undefined): void {
    if (range === undefined) this.#count(item, mode, -1)
    else {
      const isFound = this.#partsOf(rankOf(mode)).remove(range, item)
      invariant(isFound, 'what a lock claims is found where it was put')
    }
  }

  count(mode: LockMode): number {
    const rank = rankOf(mode)
    return (this.#whole?.[rank] ?? 0) + (this.#parts?.[rank]?.size ?? 0)
  }

  /** The claimed modes, one bit for each rank. */
  get bits(): number {
    let bits = 0
    for (let rank = 0; rank < lockModes.length; rank += 1) {
      const isClaimed = (this.#whole?.[rank] ?? 0) > 0 || (this.#parts?.[rank]?.size ?? 0) > 0
      if (isClaimed) bits |= 1 << rank
    }
    return bits
  }

  /**
   * True if a claim of another lock or owner conflicts with this mode and range. `own`: the lock's own
   * whole-resource mode in this index, which is excluded.
   */
  conflict(item: Item, mode: LockMode, range: LockRange | undefined, own?: LockMode): boolean {
    const modes = conflictsWith(mode)
    for (let rank = 0; rank < lockModes.length; rank += 1) {
      const other = lockModes[rank] as LockMode
      const mayBeClaimed = (this.#whole?.[rank] ?? 0) > 0 || this.#parts?.[rank] !== undefined
      if (mayBeClaimed && modes.includes(other) && this.includes(item, other, range, own))
        return true
    }
    return false
  }

  /** True when another party claims `mode` on a part of the range. */
  includes(item: Item, mode: LockMode, range: LockRange | undefined, own?: LockMode): boolean {
    const rank = rankOf(mode)
    const whole = this.#whole?.[rank] ?? 0
    if (whole > 0 && whole > this.#countOwn(item, mode, own)) return true
    return this.#parts?.[rank]?.someOther(range, item.owner ?? item) === true
  }

  /** Of the claims that `includes` finds, the one that starts first. `undefined` if one has the whole resource. */
  firstPart(item: Item, mode: LockMode, range: LockRange | undefined): Item | undefined {
    const rank = rankOf(mode)
    if ((this.#whole?.[rank] ?? 0) > this.#countOwn(item, mode, undefined)) return undefined
    return this.#parts?.[rank]?.first(range, item.owner ?? item)
  }

  /** Calls `visit` for each conflicting claim on a part of the resource, except those of `owner`. Stops when `visit` returns true. */
  somePart(
    mode: LockMode,
    range: LockRange | undefined,
    visit: (other: Item) => boolean,
    owner?: string,
  ): boolean {
    if (this.#parts === undefined) return false
    for (const other of conflictsWith(mode)) {
      if (this.#parts[rankOf(other)]?.some(range, visit, owner) === true) return true
    }
    return false
  }

  /** How many claims in `mode` on all of the resource are the lock's own, or its owner's. */
  #countOwn({ owner }: Item, mode: LockMode, own: LockMode | undefined): number {
    if (owner !== undefined) return this.#owners?.get(owner)?.[rankOf(mode)] ?? 0
    return own === mode ? 1 : 0
  }

  #count({ owner }: Item, mode: LockMode, by: number): void {
    const rank = rankOf(mode)
    this.#whole ??= [0, 0, 0, 0, 0, 0]
    this.#whole[rank] = (this.#whole[rank] ?? 0) + by
    if (owner === undefined) return
    this.#owners ??= new Map()
    const counts = this.#owners.get(owner) ?? [0, 0, 0, 0, 0, 0]
    counts[rank] = (counts[rank] ?? 0) + by
    if (counts.every((count) => count === 0)) this.#owners.delete(owner)
    else this.#owners.set(owner, counts)
  }

  #partsOf(rank: number): IntervalTree<Item> {
    this.#parts ??= [undefined, undefined, undefined, undefined, undefined, undefined]
    const parts = this.#parts[rank] ?? new IntervalTree<Item>()
    this.#parts[rank] = parts
    return parts
  }
}

export function haveSameOwner(a: Claimant, b: Claimant): boolean {
  return a.owner !== undefined && a.owner === b.owner
}
