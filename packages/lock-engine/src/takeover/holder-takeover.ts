/**
 * The holder's steps in a view change: it reports its locks to their new masters, then resends unanswered
 * calls. The README in this directory gives the order of the steps.
 *
 * Invariant: every confirmed lock on a tree that changes master is reported. The new master rebuilds the
 * queues from these reports, so if a granted EX were omitted, it would grant the resource to a second holder.
 */

import type { NodeId } from '@holdfast/primitives'
import { endUnsent } from '../holder/completions.ts'
import type { HolderTable } from '../holder/holder-table.ts'
import { type HeldLock, hasConfirmed, type KnownTree } from '../holder/lock.ts'
import { sendFollowUps, sendPending } from '../holder/requests.ts'
import type { LockId } from '../model/lock-id.ts'
import type { Transfer } from '../protocol/transfer.ts'
import { forEachInSteps, type Job } from '../services/long-work.ts'
import type { Services } from '../services/services.ts'
import { EndedAdopters } from './ended-adopters.ts'
import {
  entryOf,
  finalWritesAgain,
  finalWritesOf,
  recordOf,
  unusedGrantOf,
} from './lock-records.ts'
import { moveTree } from './moved-locks.ts'
import type { MovedTrees } from './moved-trees.ts'
import type { ViewChange } from './rule.ts'

export class HolderTakeover {
  readonly #engine: Services & { readonly movedTrees: MovedTrees }
  readonly #table: HolderTable
  readonly endedAdopters: EndedAdopters = new EndedAdopters()
  /** Resources that got a new master in the installed view. */
  #moved: KnownTree[] = []
  /** The holder repeats these records in each view, until `lastActive` reaches their takeover. */
  #finalWrites: Transfer[] = []

  constructor(engine: Services & { readonly movedTrees: MovedTrees }, table: HolderTable) {
    this.#engine = engine
    this.#table = table
  }

  /** Decides where the locks of each tree go. Adds the entries for directory nodes, and the final writes. */
  *install(change: ViewChange, transfers: Transfer[]): Job {
    this.#moved = []
    this.#finalWrites = [...finalWritesAgain(this.#finalWrites, change)]
    const reportUnusedGrant = (lock: HeldLock): void => {
      const transfer = unusedGrantOf(lock, change)
      if (transfer !== undefined) transfers.push(transfer)
    }
    for (const tree of this.#table.registry.trees.values()) {
      this.#noteUncertain(tree, change.view.self)
      const moves = yield* moveTree(tree, change)
      if (moves) this.#moved.push(tree)
      else {
        for (const write of finalWritesOf(tree, change)) this.#finalWrites.push(write)
        this.endedAdopters.note(tree)
      }
      yield* forEachInSteps(moves ? tree.locks : tree.unsent, reportUnusedGrant)
      for (const entry of entryOf(tree, change)) transfers.push(entry)
      yield
    }
    for (const write of this.#finalWrites) transfers.push(write)
    for (const report of this.endedAdopters.transfers(change)) transfers.push(report)
  }

  /** Notes a tree that another node has taken over, and on which this node has no confirmed lock. `moveTree` forgets its master. */
  #noteUncertain(tree: KnownTree, self: NodeId): void {
    const { key, mastery } = tree
    const isTakenOver = mastery !== undefined && mastery.takenOver > 0 && mastery.master !== self
    if (isTakenOver && !hasConfirmed(tree)) this.#engine.movedTrees.add(key, mastery)
  }

  /** Adds the records of the locks that have a new master. */
  *report(transfers: Transfer[]): Job {
    const { registry } = this.#table
    for (const { locks } of this.#moved) {
      for (const lock of locks) {
        transfers.push(...recordOf(lock, registry.routeOf(lock), this.#engine.now))
        yield
      }
    }
  }

  /** The adopter of a lock of this node has ended. This node answers `let-go` when that lock is gone or is being unlocked. */
  onAdopterEnded(from: NodeId, { lock }: LockId): void {
    const held = this.#table.registry.locks.get(lock)
    if (held === undefined || held.unlock !== undefined)
      this.#engine.send(from, { kind: 'let-go', lock })
  }

  /** Repeats the calls that the old master left unanswered. The messages follow the transfers. */
  *resume(): Job {
    for (const tree of this.#moved) {
      for (const lock of [...tree.locks]) yield this.#resend(lock)
    }
    this.#moved = []
    for (const tree of this.#table.registry.trees.values()) yield this.#resendRequests(tree)
  }

  /** Resends the requests that `install` marked as unsent. */
  #resendRequests(tree: KnownTree): void {
    if (tree.unsent.size === 0) return
    for (const lock of [...tree.unsent]) this.#endIfAnswered(lock)
    this.#table.findMaster(tree)
  }

  /** Ends a lock that only waits for the answer to a cancel or an unlock, when no master has it any more. */
  #endIfAnswered(lock: HeldLock): boolean {
    const isGivenUp = lock.unlock !== undefined && lock.sentTo === undefined
    const isAnswered = lock.granted === undefined ? lock.pending === undefined : isGivenUp
    if (!isAnswered) return false
    lock.tree.unsent.delete(lock)
    endUnsent(this.#engine, lock)
    this.#table.removeIfOver(lock)
    return true
  }

  #resend(lock: HeldLock): void {
    if (lock.isReclaiming || lock.tree.unsent.has(lock) || this.#endIfAnswered(lock)) return
    if (lock.pending !== undefined && lock.pending.order === undefined) {
      sendPending(this.#engine, lock)
    } else sendFollowUps(this.#engine, lock)
  }
}
