/**
 * The holder side of the lock protocol: the locks of this node's sessions.
 *
 * Invariants:
 * - H1: Every call gets exactly one completion.
 * - H2: Only the node last sent to (`sentTo`) may reply for a lock, and only to the latest attempt. Replies
 *   from before a takeover are ignored. Otherwise a delayed grant from the old master could be accepted after
 *   this node has reported the lock as waiting, while the new master grants a conflicting one.
 * - H3: At most one lookup per name is in flight. Later requests wait for it, and are then sent in order.
 * - H4: A lock is removed only when its master confirms that, or if it was never sent. Otherwise a cancel
 *   could cross a grant, and leave the master with a lock that no session holds.
 * - H5: A master cannot retire a tree with a confirmed lock. So no reply changes the master of such a tree:
 *   one that names another master is stale.
 */

import type { Epoch, Instant, NodeId } from '@holdfast/primitives'
import { BusyMap, NumberMap } from '@holdfast/primitives/internal'
import { internalSession } from '../model/lock-id.ts'
import type { ValueBlock } from '../model/messages.ts'
import type { ResourceKey } from '../model/resource-key.ts'
import { isMemberSince, type Mastery } from '../model/view.ts'
import type { Reclaimed } from '../protocol/route-messages.ts'
import type { Job } from '../services/long-work.ts'
import type { ClusterView, Services } from '../services/services.ts'
import {
  type Answer,
  isAnswerToLast,
  isAnswerToLookup,
  onBlocking,
  onCancelDone,
  onDenied,
  onGranted,
  onQueued,
  onUnlocked,
  takeReclaimed,
} from './answers.ts'
import { CompactIndex } from './compact-index.ts'
import { endUnsent } from './completions.ts'
import {
  forgetLostHolders,
  type HeldLock,
  hasConfirmed,
  isConfirmed,
  type KnownTree,
  newUnlock,
  noteMaster,
} from './lock.ts'
import { LockRegistry } from './registry.ts'
import { lookUp, sendFollowUps, sendPending } from './requests.ts'
import { SessionCalls } from './session-calls.ts'
import { WaitTimeouts } from './wait-timeouts.ts'

/** Reads the master table of the same engine. Returns nothing when this node does not master the tree. */
type MasteryOf = (root: ResourceKey) => Mastery | undefined

export class HolderTable {
  readonly #engine: Services & ClusterView
  readonly #masteryOf: MasteryOf
  /** Called when the master of a lock has answered, or the lock is gone. */
  readonly #onAnswered: (lock: HeldLock) => void
  readonly registry: LockRegistry
  readonly calls: SessionCalls
  readonly compact: CompactIndex
  readonly #timeouts = new WaitTimeouts()
  /** Trees whose last lookups found no master, and when to look them up again. */
  readonly #paused = new Map<KnownTree, Instant>()

  constructor(
    engine: Services & ClusterView,
    masteryOf: MasteryOf,
    onAnswered: (lock: HeldLock) => void,
  ) {
    this.#engine = engine
    this.#masteryOf = masteryOf
    this.#onAnswered = onAnswered
    this.registry = new LockRegistry(engine.limits.knownMastersMax)
    this.calls = new SessionCalls(engine, this.registry, (lock) => this.advance(lock))
    this.compact = new CompactIndex(this.registry, this.calls)
  }

  get lockCount(): number {
    return this.registry.lockCount
  }

  /** True when all locks keep lockspaces open or are orphans, and no call on them is pending. */
  get isQuiet(): boolean {
    const { sessions, orphans, locks } = this.registry
    const open = sessions.get(internalSession)?.locks.size ?? 0
    if (this.lockCount !== open + orphans.size) return false
    return locks.each().every(({ pending, unlock }) => !(pending ?? unlock))
  }

  get locks(): Iterable<HeldLock> {
    return this.registry.locks.values()
  }

  isLookedUp(key: ResourceKey): boolean {
    return this.registry.trees.get(key)?.lookup !== undefined
  }

  // --- sessions and their calls -----------------------------------------------------------------

  openSession(session: number, label: string, wantsQueued = false): void {
    if (!this.registry.sessions.has(session))
      this.registry.sessions.set(session, {
        label,
        wantsQueued,
        locks: new BusyMap(),
        compact: new NumberMap(),
      })
  }

  /** False for a session that has ended or migrated to another node. */
  getsEvents(session: number): boolean {
    const entry = this.registry.sessions.get(session)
    return entry !== undefined && entry.phase !== 'replaced'
  }

  /** Takes the next possible step for a lock: sends its call, looks up its master, or removes it. */
  advance(lock: HeldLock): void {
    const { tree } = lock
    if (tree.lookup === lock || lock.isReclaiming) return // H3
    if (lock.sentTo !== undefined) {
      sendFollowUps(this.#engine, lock)
      return
    }
    const isGivenUp = lock.cancel !== undefined || lock.unlock !== undefined
    if (isGivenUp && !lock.wasSent) {
      tree.unsent.delete(lock)
      endUnsent(this.#engine, lock) // H4
      this.removeIfOver(lock)
    } else if (tree.mastery !== undefined) sendPending(this.#engine, lock)
    else {
      tree.unsent.add(lock)
      this.#lookUpFor(tree)
    }
  }

  #lookUpFor(tree: KnownTree): void {
    if (tree.lookup !== undefined || tree.unsent.size === 0) return
    // Check the local master table first. A lookup could race with the retirement of the name, and count as a
    // new use.
    tree.mastery = this.#masteryOf(tree.key)
    if (tree.mastery !== undefined) {
      this.#masterKnown(tree)
      return
    }
    if (this.#paused.has(tree)) return
    const { lookupsAtOnce, lookupPauseMs } = this.#engine.limits
    if (tree.lookups < lookupsAtOnce) lookUp(this.#engine, tree)
    else {
      tree.lookups = 0
      this.#paused.set(tree, this.#engine.now + lookupPauseMs)
    }
  }

  /** Forgets a lock that has no mode, no call, and no answer to wait for (H4). */
  removeIfOver(lock: HeldLock): void {
    const { granted, pending, cancel, unlock, tree } = lock
    const isOver = granted === undefined && pending === undefined
    if (isOver && cancel === undefined && unlock === undefined) {
      this.#timeouts.forget(lock)
      if (this.registry.remove(lock)) this.#paused.delete(tree)
    }
    this.#onAnswered(lock)
  }

  // --- answers ----------------------------------------------------------------------------------

  /** The tree that a lookup was for; `undefined` when no lookup for that lock is in flight. */
  lookupKey(from: NodeId, number: number): ResourceKey | undefined {
    const lock = this.registry.locks.get(number)
    const isInFlight = lock !== undefined && lock.tree.lookup === lock && lock.sentTo === from
    return isInFlight ? lock.tree.key : undefined
  }

  /** The directory has answered the lookup for a lock. */
  onMastery(from: NodeId, number: number, mastery: Mastery): void {
    const lock = this.registry.locks.get(number)
    if (lock === undefined || this.lookupKey(from, number) === undefined) return
    lock.tree.lookup = undefined
    lock.sentTo = undefined
    noteMaster(lock.tree, mastery)
    sendPending(this.#engine, lock)
    this.#masterKnown(lock.tree)
  }

  /**
   * Sends the calls that waited for the master. If a call was sent to the same node for an older takeover, that
   * node will not answer it, so it is sent again.
   */
  #masterKnown(tree: KnownTree): void {
    const { mastery, locks, unsent, lookup } = tree
    if (mastery === undefined) return
    for (const lock of locks) {
      const isOutdated = lock.sentTo === mastery.master && lock.sentFor !== mastery.takenOver
      const needsResend = isOutdated && lock.pending !== undefined && !isConfirmed(lock)
      if (lock !== lookup && (needsResend || unsent.has(lock))) sendPending(this.#engine, lock)
    }
  }

  onMaster(from: NodeId, answer: Answer, epoch: Epoch): void {
    const lock = this.registry.locks.get(answer.lock)
    if (lock === undefined || lock.sentTo !== from || !isAnswerToLast(lock, answer)) return // H2
    const { tree } = lock
    const { mastery, lookup } = tree
    if (mastery?.master === from && epoch < mastery.takenOver) return // H2
    if (lookup === lock && (epoch < this.#engine.view.epoch || !isAnswerToLookup(answer))) return
    if (lookup === lock) tree.lookup = undefined
    if ('takenOver' in answer) {
      tree.lookups = 0
      // A node that grants or queues was the master then, whatever this node believed before.
      const isMaster = mastery === undefined || answer.kind !== 'denied'
      if (isMaster) noteMaster(tree, { master: from, takenOver: answer.takenOver })
      lock.sentFor = answer.takenOver
    }
    this.#answer(lock, answer, epoch)
    if (lock.pending === undefined) this.#timeouts.forget(lock)
    sendFollowUps(this.#engine, lock)
    if (mastery?.master !== tree.mastery?.master) this.#masterKnown(tree)
    this.removeIfOver(lock)
  }

  #answer(lock: HeldLock, answer: Answer, epoch: Epoch): void {
    switch (answer.kind) {
      case 'granted':
        this.#onGranted(lock, answer)
        // A late grant may name a former lock on a node that this view has lost.
        if (answer.adopted !== undefined)
          forgetLostHolders(lock, (node) => !isMemberSince(this.#engine.view, node, epoch))
        break
      case 'queued':
        this.#onQueued(lock, answer)
        break
      case 'denied':
        onDenied(this.#engine, lock, answer)
        break
      case 'unlocked':
        onUnlocked(this.#engine, lock)
        break
      case 'cancel-done':
        onCancelDone(this.#engine, lock, answer)
        break
      case 'blocking':
        onBlocking(this.#engine, lock, answer)
        break
      case 'not-master':
        this.#onNotMaster(lock)
        break
    }
  }

  #onQueued(lock: HeldLock, answer: Extract<Answer, { readonly kind: 'queued' }>): void {
    onQueued(this.#engine, lock, answer)
    this.#timeouts.start(lock, this.#engine.now)
    const { session, sessionLock, pending } = lock
    const isWanted =
      this.#engine.hasRoute(session) || this.registry.sessions.get(session)?.wantsQueued
    if (pending?.call === undefined || !isWanted) return
    this.#engine.event(session, {
      kind: 'queued',
      call: pending.call,
      lock: sessionLock,
      place: answer.order,
    })
  }

  #onGranted(lock: HeldLock, answer: Extract<Answer, { readonly kind: 'granted' }>): void {
    if (answer.adopted !== undefined) this.registry.setOwner(lock, answer.adopted.owner)
    onGranted(this.#engine, lock, answer)
    if (answer.adopted?.from !== undefined) this.#sendTook(lock)
  }

  /** Acknowledges the adoption, so that the former holder can release its lock. */
  #sendTook(lock: HeldLock): void {
    const { sentTo, number, sentFor: takenOver, attemptCount: attempt } = lock

    // The master forgets that an adopter is an orphan.
    if (lock.survival?.orphan === 'sent') lock.survival.orphan = 'unsent'
    if (sentTo === undefined) return
    this.#engine.send(sentTo, { kind: 'took', lock: number, takenOver, ask: attempt })
  }

  /** Frees a lock that has an adopter, and leaves the value valid. An old master may send this message, too. */
  onAdopted(number: number): void {
    const lock = this.registry.locks.get(number)
    // A faulty master could send this for a lock whose session is still there.
    if (lock?.survival?.orphan === undefined || lock.unlock !== undefined) return
    lock.unlock = newUnlock(lock)
    this.advance(lock)
  }

  /** The master has retired the name. Looks up the new master if a call still needs one. */
  #onNotMaster(lock: HeldLock): void {
    const { tree, sentTo } = lock
    const isBelieved = tree.mastery?.master === sentTo
    // A lock that is being unlocked may be of an earlier master, so it is not confirmed.
    if (isBelieved && !hasConfirmed(tree)) tree.mastery = undefined // H5
    lock.sentTo = undefined
    // The other requests to that node will come back, too. They keep their order if one lookup serves all.
    const last = this.registry.locks.get(tree.lastSent)
    if (tree.mastery === undefined && last?.pending !== undefined && last.sentTo === sentTo)
      this.#paused.set(tree, this.#engine.now + this.#engine.limits.lookupPauseMs)
    else this.#paused.delete(tree)
    this.advance(lock)
  }

  // --- called by `reclaim/` --------------------------------------------------------------------

  /** The master has rebound the lock to this node. Sends the calls that it has not received. */
  onReclaimed(lock: HeldLock, master: NodeId, reclaimed: Reclaimed): void {
    const { tree, pending, number, attemptCount: ask } = lock
    const { takenOver, order } = reclaimed
    noteMaster(tree, { master, takenOver })
    takeReclaimed(lock, master, reclaimed)
    if (pending?.order !== undefined) this.#timeouts.start(lock, this.#engine.now)
    if (order !== undefined)
      this.#onQueued(lock, { kind: 'queued', lock: number, ask, order, takenOver })
    else if (pending !== undefined) sendPending(this.#engine, lock)
    sendFollowUps(this.#engine, lock)
    if (tree.unsent.size > 0) this.#masterKnown(tree)
  }

  /** No master has the lock. So its unlock has ended, or its request begins anew. */
  onGone(lock: HeldLock): void {
    lock.isReclaiming = false
    if (lock.pending !== undefined) delete lock.pending.order
    this.advance(lock)
  }

  /** Drops a lock without notifying its master, because its session has migrated to another node. */
  forget(lock: HeldLock): void {
    const { tree } = lock
    lock.pending = undefined
    this.#timeouts.forget(lock)
    if (this.registry.remove(lock)) this.#paused.delete(tree)
    if (tree.lookup !== lock) return
    tree.lookup = undefined
    this.#lookUpFor(tree)
  }

  /** Gives a granted lock the token and the value that it had before a restart. */
  restoreGrant(
    lock: HeldLock,
    token: bigint | undefined,
    value: ValueBlock,
    useValue: boolean,
  ): void {
    const block = useValue ? value : undefined
    lock.token = token
    lock.value = { block, sequence: value.sequence, valid: value.valid, isUnconfirmed: false }
  }

  // --- time -------------------------------------------------------------------------------------

  deadline(): Instant | undefined {
    let earliest = this.#timeouts.deadline()
    for (const at of this.#paused.values()) earliest = Math.min(at, earliest ?? at)
    return earliest
  }

  /** Retries lookups whose backoff has elapsed, and cancels calls that have timed out. */
  tick(): void {
    for (const [tree, at] of this.#paused) {
      if (at > this.#engine.now) continue
      this.#paused.delete(tree)
      this.#lookUpFor(tree)
    }
    const { now, limits } = this.#engine
    for (const lock of this.#timeouts.takeDue(now, limits.portion)) this.#timeOut(lock)
  }

  #timeOut(lock: HeldLock): void {
    if (lock.cancel !== undefined || lock.unlock !== undefined) return
    lock.cancel = { outcome: 'timed-out', attempt: lock.attemptCount, sent: false }
    this.advance(lock)
  }

  // --- changes of view --------------------------------------------------------------------------

  /** Call when a view is installed. Suspends timeouts until granting resumes. */
  *pause(): Job {
    this.registry.forgetMasters()
    this.#paused.clear()
    yield* this.#timeouts.stop(this.#engine.now)
  }

  /** Every member has sent its transfers, so timeouts resume. */
  *open(): Job {
    yield* this.#timeouts.proceed(this.#engine.now)
  }

  /** Sends what waits for the master, or asks the directory who that is. */
  findMaster(tree: KnownTree): void {
    if (tree.mastery === undefined) this.#lookUpFor(tree)
    else this.#masterKnown(tree)
  }
}
