/**
 * The compact locks that only their session has: claims, and *process copies* of locks that another node
 * masters. Each expands into the record that an ordinary reclaim would have left.
 *
 * Invariant L5: a process copy expands before a call or a message concerns it. When a view moves its name, it is
 * reported like any lock. Otherwise the new master could grant it again.
 */
import type { NodeId } from '@holdfast/primitives'
import { ShardedMap } from '@holdfast/primitives/internal'
import type { HolderTable } from '../holder/holder-table.ts'
import type { HeldLock } from '../holder/lock.ts'
import type { SessionLocks } from '../holder/registry.ts'
import {
  type CompactLock,
  keyOfCompact,
  mark,
  modeOf,
  type NumberedLock,
  onlyAttempt,
  plainTerms,
} from '../model/compact-lock.ts'
import { has } from '../model/flags.ts'
import { canWriteValue } from '../model/lock-mode.ts'
import type { Mastery } from '../model/view.ts'
import type { Services } from '../services/services.ts'

export interface ProcessCopy extends NumberedLock {
  mastery: Mastery
}

function isProcessCopy(compact: CompactLock): compact is ProcessCopy {
  return has(compact.terms, mark.processCopy)
}

export class ProcessCopies {
  /** How many claims and process copies there are. */
  size = 0
  readonly #engine: Services
  readonly #holders: HolderTable
  readonly #byNumber = new ShardedMap<number, ProcessCopy>()

  constructor(engine: Services, holders: HolderTable) {
    this.#engine = engine
    this.#holders = holders
  }

  get(master: NodeId, number: number): CompactLock | undefined {
    const copy = this.#byNumber.get(number)
    return copy?.mastery.master === master ? copy : undefined
  }

  /** The caller may drop or expand copies while it iterates. */
  all(): Iterable<ProcessCopy> {
    return this.#byNumber.values()
  }

  addClaim(session: SessionLocks, claim: CompactLock): void {
    this.#holders.compact.add(session, claim)
    this.size += 1
  }

  /** A lock that this node masters takes the place of its claim, or of the process copy with that number. */
  settle(compact: CompactLock, number?: number): void {
    if (number !== undefined) this.#byNumber.delete(number)
    this.#holders.compact.replace(compact)
    this.size -= 1
  }

  /** The name of a compact lock has moved to that master. */
  split(compact: CompactLock, number: number, mastery: Mastery): void {
    this.size += 1
    this.confirm(compact, number, mastery)
  }

  /** That master has confirmed the claim. */
  confirm(claim: CompactLock, number: number, mastery: Mastery): void {
    const { name, common, session, lock, counter, since } = claim
    const terms = (claim.terms & plainTerms) | mark.processCopy
    const copy = { name, common, session, lock, terms, counter, since, number, mastery }
    this.#byNumber.set(number, copy)
    this.#holders.compact.replace(copy)
  }

  /** Forgets a claim or a process copy, and tells no master. */
  drop(compact: CompactLock): void {
    if (this.#holders.compact.isHeld(compact))
      this.#holders.compact.remove(compact.session, compact.lock)
    else this.#holders.compact.removeEnded()
    if (isProcessCopy(compact)) this.#byNumber.delete(compact.number)
    this.size -= 1
    compact.session = 0
  }

  /** Unlocks at the end of the session. If the name moves meanwhile, nobody reports the lock, which ends it too. */
  release(compact: CompactLock): void {
    this.drop(compact)
    if (!isProcessCopy(compact)) return
    const { master, takenOver } = compact.mastery
    const how = { ask: onlyAttempt, invalidate: canWriteValue(modeOf(compact)), ended: true }
    this.#engine.send(master, { kind: 'unlock', lock: compact.number, takenOver, ...how })
  }

  /** Leaves the lock of an ended session to `release`. */
  expand(compact: CompactLock): void {
    if (!this.#holders.compact.isHeld(compact)) return
    const { tree, isReclaiming } = this.toRecord(compact)
    if (!isReclaiming && tree.unsent.size > 0) this.#holders.findMaster(tree)
  }

  /** Expands within a view change. Sends nothing, because `resume` does that. */
  toRecord(compact: CompactLock): HeldLock {
    const copy = isProcessCopy(compact) ? compact : undefined
    const held = this.#holders.compact.expand(
      compact,
      keyOfCompact(compact),
      copy?.mastery,
      copy?.number,
    )
    this.size -= 1
    this.#byNumber.delete(held.number)
    compact.session = 0
    return held
  }
}
