/**
 * The compact locks that only their session has: claims, and *holder's halves* of locks that another node
 * masters. Each unfolds into the record that an ordinary reclaim would have left.
 *
 * Invariant L5: a half unfolds before a call or a message concerns it, and before a view moves its name.
 * Otherwise nobody would report the lock to the new master, which could grant it again.
 */
import type { NodeId } from '@holdfast/primitives'
import type { HolderTable } from '../holder/holder-table.ts'
import type { HeldLock } from '../holder/lock.ts'
import type { SessionLocks } from '../holder/registry.ts'
import { has } from '../model/flags.ts'
import { canWriteValue } from '../model/lock-mode.ts'
import { keyOfLone, type LoneLock, mark, modeOf, onlyAttempt } from '../model/lone-lock.ts'
import type { Mastery } from '../model/view.ts'
import type { Job } from '../services/long-work.ts'
import type { Services } from '../services/services.ts'

interface HolderHalf extends LoneLock {
  /** The number that names the lock between nodes. */
  readonly number: number
  readonly mastery: Mastery
}

function isHolderHalf(lone: LoneLock): lone is HolderHalf {
  return has(lone.terms, mark.holderHalf)
}

export class HolderHalves {
  /** How many claims and halves there are. */
  size = 0
  readonly #engine: Services
  readonly #holders: HolderTable
  readonly #byNumber = new Map<number, HolderHalf>()

  constructor(engine: Services, holders: HolderTable) {
    this.#engine = engine
    this.#holders = holders
  }

  get(master: NodeId, number: number): LoneLock | undefined {
    const half = this.#byNumber.get(number)
    return half?.mastery.master === master ? half : undefined
  }

  addClaim(session: SessionLocks, claim: LoneLock): void {
    this.#holders.lone.add(session, claim)
    this.size += 1
  }

  /** A lock that this node masters takes the place of its claim. */
  settle(lone: LoneLock): void {
    this.#holders.lone.replace(lone)
    this.size -= 1
  }

  /** That master has confirmed the claim. */
  confirm(claim: LoneLock, number: number, mastery: Mastery): void {
    const { name, common, session, lock, counter, since } = claim
    const terms = (claim.terms & ~mark.claimed) | mark.holderHalf
    const half = { name, common, session, lock, terms, counter, since, number, mastery }
    this.#byNumber.set(number, half)
    this.#holders.lone.replace(half)
  }

  /** Forgets a claim or a half, and tells no master. */
  drop(lone: LoneLock): void {
    if (this.#holders.lone.isHeld(lone)) this.#holders.lone.remove(lone.session, lone.lock)
    else this.#holders.lone.removeEnded()
    if (isHolderHalf(lone)) this.#byNumber.delete(lone.number)
    this.size -= 1
    lone.session = 0
  }

  /** Unlocks at the end of the session. If the name moves meanwhile, nobody reports the lock, which ends it too. */
  release(lone: LoneLock): void {
    this.drop(lone)
    if (!isHolderHalf(lone)) return
    const { master, takenOver } = lone.mastery
    const how = { ask: onlyAttempt, invalidate: canWriteValue(modeOf(lone)), ended: true }
    this.#engine.send(master, { kind: 'unlock', lock: lone.number, takenOver, ...how })
  }

  /** Leaves the lock of an ended session to `release`. */
  unfold(lone: LoneLock): void {
    if (!this.#holders.lone.isHeld(lone)) return
    const { tree, isReclaiming } = this.#toRecord(lone)
    if (!isReclaiming && tree.unsent.size > 0) this.#holders.findMaster(tree)
  }

  /** Unfolds the halves whose names move. Sends nothing, because `resume` does that. */
  *install(apply: (key: string, mastery: Mastery) => Mastery): Job {
    for (const half of this.#byNumber.values()) {
      const moves = apply(keyOfLone(half), half.mastery) !== half.mastery // L5
      if (moves && this.#holders.lone.isHeld(half)) this.#toRecord(half)
      else if (moves) this.drop(half)
      yield
    }
  }

  #toRecord(lone: LoneLock): HeldLock {
    const half = isHolderHalf(lone) ? lone : undefined
    const held = this.#holders.lone.unfold(lone, keyOfLone(lone), half?.mastery, half?.number)
    this.size -= 1
    this.#byNumber.delete(held.number)
    lone.session = 0
    return held
  }
}
