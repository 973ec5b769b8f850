/**
 * Infers which conversions in flight the old master executed. A *claim* is a mode with a range. A converting
 * lock has either its old claim or its new one, and the true claims do not conflict. If the old claims of two
 * such locks conflict, either may have converted. So the new master tries one claim, and propagates what it
 * forces on the other locks (2-SAT).
 */

import { haveSameOwner } from '../master/claims.ts'
import { IntervalTree } from '../master/interval-tree.ts'
import type { MasterCopy, Resource } from '../master/resource.ts'
import type { Claim } from '../model/conversion.ts'
import { isSameLock } from '../model/lock-id.ts'
import { conflictsWith, isCompatible, type LockMode } from '../model/lock-mode.ts'
import { overlaps } from '../model/range.ts'
import { forEachInSteps, type Job } from '../services/long-work.ts'

type Claims = ReadonlyMap<MasterCopy, Claim>

/** Returns the locks that must get their new claims, so that no two locks conflict. */
export function* inferConverted(
  resource: Resource,
  newClaims: Claims,
): Job<ReadonlySet<MasterCopy>> {
  const blocked = [...newClaims.keys()].filter(
    (copy) => copy.granted !== undefined && resource.isBlocked(copy, copy.granted, copy.range),
  )
  const converted = new Set<MasterCopy>()
  if (blocked.length === 0) return converted
  const options = new Options()
  yield* forEachInSteps(resource.copies(), (copy) => options.add(copy, newClaims.get(copy)))
  for (const first of blocked) {
    for (const [copy, claim] of options.decide(first)) {
      if (claim === newClaims.get(copy)) converted.add(copy)
    }
  }
  return converted
}

/** The claims that the locks on one resource may have. */
class Options {
  /** The reported claim is first. A lock with one claim is decided. */
  readonly #byCopy = new Map<MasterCopy, readonly Claim[]>()
  readonly #byMode = new Map<LockMode, IntervalTree<{ readonly copy: MasterCopy }>>()

  add(copy: MasterCopy, next: Claim | undefined): void {
    if (copy.granted === undefined) return
    const claims = [{ mode: copy.granted, range: copy.range }, ...(next ? [next] : [])]
    this.#byCopy.set(copy, claims)
    for (const { mode, range } of claims) {
      const tree = this.#byMode.getOrInsertComputed(mode, () => new IntervalTree())
      tree.add(range, { copy })
    }
  }

  #of(copy: MasterCopy): readonly Claim[] {
    return this.#byCopy.get(copy) ?? []
  }

  /**
   * Commits to a consistent claim and all that it implies. If both claims are consistent, prefers the one
   * that converts fewer locks.
   */
  decide(first: MasterCopy): Claims {
    const own = this.#of(first)
    if (own.length < 2) return new Map()
    const movesOf = (claims: Claims): number =>
      [...claims].filter(([copy, claim]) => this.#of(copy)[0] !== claim).length
    const choices = own.flatMap((claim) => this.#forcedBy(first, claim) ?? [])
    const [best = new Map<MasterCopy, Claim>()] = choices.sort((a, b) => movesOf(a) - movesOf(b))
    for (const [copy, claim] of best) this.#byCopy.set(copy, [claim])
    return best
  }

  /** Returns `undefined` if the claim leaves some lock without a compatible claim. */
  #forcedBy(first: MasterCopy, claim: Claim): Claims | undefined {
    const forced = new Map([[first, claim]])
    for (const [copy, own] of forced) {
      const isStuck = ({ copy: other }: { readonly copy: MasterCopy }): boolean => {
        if (neverConflict(copy, other)) return false
        const decided = forced.get(other)
        const open = decided === undefined ? this.#of(other) : [decided]
        const fitting = open.find((one) => mayCoexist(own, one))
        if (fitting !== undefined && open.length > 1) forced.set(other, fitting)
        return fitting === undefined
      }
      const conflicting = conflictsWith(own.mode).map((mode) => this.#byMode.get(mode))
      if (conflicting.some((tree) => tree?.some(own.range, isStuck))) return undefined
    }
    return forced
  }
}

export function mayCoexist(a: Claim, b: Claim): boolean {
  return isCompatible(a.mode, b.mode) || !overlaps(a.range, b.range)
}

/** True for copies that never conflict: those of one owner, and an adopter with its former lock. */
function neverConflict(a: MasterCopy, b: MasterCopy): boolean {
  return a === b || haveSameOwner(a, b) || hasAdopted(a, b) || hasAdopted(b, a)
}

function hasAdopted({ survival }: MasterCopy, former: MasterCopy): boolean {
  const from = survival?.adopted?.from
  return from !== undefined && isSameLock(from, former)
}
