/**
 * The new node's side of a session failover. The client lists its granted locks (its ledger), then replays
 * its unanswered calls. The holder executes them as usual but sends nothing. After the last one it reclaims
 * each lock at its master.
 *
 * Invariant: `reclaimed` is emitted only after a master has replied for every lock. If a lock that the client
 * still holds is gone, the failover fails. Otherwise the client would keep using a lock that may have been
 * granted to someone else.
 *
 * A reclaim bypasses the lookup of its name (H3), because that lookup may itself be waiting for the reclaim
 * to finish.
 */
import type { NodeId } from '@holdfast/primitives'
import { defined, isToken } from '@holdfast/primitives/internal'
import { type HeldLock, noValue } from '../holder/lock.ts'
import { newLock } from '../holder/new-lock.ts'
import type { SessionLocks } from '../holder/registry.ts'
import { newLockError, widestAttributes } from '../holder/validate-call.ts'
import { valueBytesMax } from '../model/limits.ts'
import type { LockCall } from '../model/messages.ts'
import {
  isKey,
  keyBelow,
  keyOfPath,
  type ResourceKey,
  rootOf,
  showKey,
} from '../model/resource-key.ts'
import { type LedgerEntry, type LedgerPlace, ledgerNumberMax } from '../model/route.ts'
import { copyBytes } from '../model/value-block.ts'
import type { Reclaim, ReclaimAnswer } from '../protocol/route-messages.ts'
import type { Job } from '../services/long-work.ts'
import { lockRecord } from '../takeover/lock-records.ts'
import { overlaps } from './overlap.ts'
import type { ReclaimTables } from './tables.ts'

/** State carried over from the replies that redirected a reclaim. */
type Redirect = Pick<Reclaim, 'takenOver' | 'isRefuted' | 'counter'>

/** Creating a holder's record costs about as much as visiting this many queue entries. */
const visitsPerEntry = 48

export class HolderReclaims {
  readonly #tables: ReclaimTables
  /** For each session after its `reclaims-end`: the locks for which no master has answered. */
  readonly #unanswered = new Map<number, Set<HeldLock>>()
  readonly #formerOrphans = new WeakSet<HeldLock>()

  constructor(tables: ReclaimTables) {
    this.#tables = tables
  }

  /** True from the first entry of a session until its last answer. */
  isUnderWay(session: number): boolean {
    return this.#replaying(session) !== undefined || this.#unanswered.has(session)
  }

  #replaying(session: number): SessionLocks | undefined {
    const entry = this.#tables.holders.registry.sessions.get(session)
    return entry?.phase === 'replaying' ? entry : undefined
  }

  take(session: number, entries: readonly LedgerEntry[], places: readonly LedgerPlace[]): void {
    const locks = this.#replaying(session)
    if (locks === undefined) return
    this.#tables.countVisits(entries.length * visitsPerEntry)
    for (const entry of entries) {
      const lock = this.#hold(session, locks, entry)
      if (typeof lock === 'string') this.#fail(session, `lock ${entry.lock} of the ledger: ${lock}`)
    }
    for (const { call, lock, place, waitedMs } of places) {
      const pending = locks.locks.get(lock)?.pending
      if (pending?.call !== call || place > ledgerNumberMax) continue
      pending.order = place
      pending.queuedAt = this.#tables.now - Math.min(waitedMs, ledgerNumberMax)
    }
  }

  /**
   * Returns false, and fails the failover, if a replayed call may originally have had a different outcome.
   */
  mayRepeat(session: number, call: LockCall): boolean {
    const lock = this.#replaying(session)?.locks.get(call.lock)
    if (lock === undefined || !overlaps(lock, call)) return true
    this.#fail(session, `calls on ${showKey(lock.key)} overlapped in a move: await each of them`)
    return false
  }

  /**
   * Restores a lock saved by an earlier incarnation of this node. Call this in a single-node cluster, before
   * `open`.
   */
  restore(session: number, entry: LedgerEntry): HeldLock | undefined {
    const locks = this.#tables.holders.registry.sessions.get(session)
    const lock = locks && this.#hold(session, locks, entry)
    if (typeof lock !== 'object') return undefined
    this.#sendReclaim(lock)
    return lock
  }

  /** Creates the holder's record of a granted lock. Returns an error message if the entry is invalid. */
  #hold(session: number, locks: SessionLocks, entry: LedgerEntry): HeldLock | string {
    const { holders, lone, now } = this.#tables
    const {
      token,
      heldMs = 0,
      call: grantedCall = 0,
      adopted,
      value,
      noted = value,
      ...params
    } = entry
    const call = { ...params, kind: 'request', call: 0, noQueue: false, useValue: false } as const
    const parent = entry.parent === undefined ? undefined : locks.locks.get(entry.parent)
    const key =
      parent === undefined ? keyOfPath(entry.resource) : keyBelow(parent.key, entry.resource.name)
    const attributes = this.#tables.attributesOf(key)
    const error =
      entryError(entry, locks, key) ??
      newLockError({ call, parent, attributes: widestAttributes }, false)
    if (error !== undefined) return error
    lone.unfoldKey(rootOf(key))
    const [number, tree] = [holders.registry.nextNumber(), holders.registry.treeFor(rootOf(key))]
    const lock = newLock({ call, session, number, key, tree, parent, attributes })
    lock.granted = entry.mode
    lock.range = lock.pending?.range
    lock.pending = undefined
    lock.token = token
    lock.grantedAt = Math.floor(now - Math.min(heldMs, ledgerNumberMax))
    lock.grantedCall = grantedCall
    lock.isReclaiming = true
    const block = value && { ...value, bytes: copyBytes(value.bytes) }
    lock.value =
      noted === undefined
        ? noValue
        : { block, sequence: noted.sequence, valid: noted.valid, isUnconfirmed: false }
    if (adopted === true) this.#formerOrphans.add(lock)
    holders.registry.add(locks, lock)
    return lock
  }

  /** The client has sent its whole ledger. */
  end(session: number): void {
    const locks = this.#replaying(session)
    if (locks === undefined) return
    locks.phase = undefined
    // A repeated request for a free name was granted here at once, so no master has to answer for it.
    const unanswered = new Set([...locks.locks.values()].filter(({ isReclaiming }) => isReclaiming))
    this.#unanswered.set(session, unanswered)
    this.#tables.begin(this.#sendReclaims(session, unanswered))
  }

  /**
   * Resends unanswered reclaims: masters drop those of the previous view, and this node drops their replies.
   */
  install(): void {
    for (const [session, locks] of this.#unanswered)
      this.#tables.later(this.#sendReclaims(session, locks))
  }

  /** The session has ended or migrated again. */
  stop(session: number): void {
    this.#unanswered.delete(session)
  }

  *#sendReclaims(session: number, locks: ReadonlySet<HeldLock>): Job {
    const { epoch } = this.#tables.view
    this.#endIfDone(session)
    for (const lock of locks) {
      if (this.#tables.view.epoch !== epoch || !this.#unanswered.has(session)) return
      this.#sendReclaim(lock)
      this.#tables.countVisits(visitsPerEntry)
      yield
    }
  }

  #sendReclaim(lock: HeldLock, to?: NodeId, redirect: Redirect = {}): void {
    const { holders, masters, view, now } = this.#tables
    const { pending, tree } = lock
    lock.attemptCount += 1
    if (pending !== undefined) {
      pending.attempt = lock.attemptCount
      pending.firstAttempt ??= lock.attemptCount
    }
    const message = defined<Reclaim>({
      kind: 'reclaim',
      record: lockRecord(lock, holders.registry.routeOf(lock), now),
      converts: pending?.kind === 'convert' ? pending.call : undefined,
      wasOrphan: this.#formerOrphans.has(lock) || undefined,
      ...redirect,
    })
    const isHere = masters.masteryOf(tree.key) !== undefined && redirect.isRefuted !== true
    this.#tables.send(to ?? (isHere ? view.self : this.#tables.directoryOf(tree.key)), message)
  }

  onAnswer(from: NodeId, answer: ReclaimAnswer): void {
    const { holders } = this.#tables
    const lock = holders.registry.locks.get(answer.lock)
    if (lock?.isReclaiming !== true || !holders.getsEvents(lock.session)) return
    if (answer.kind === 'reclaim-at')
      this.#sendReclaim(lock, answer.master, {
        takenOver: answer.takenOver,
        counter: answer.counter ?? 0,
      })
    else if (answer.kind === 'reclaim-not-here')
      this.#sendReclaim(lock, undefined, { isRefuted: true, counter: answer.counter ?? 0 })
    else if (
      answer.kind === 'reclaim-gone' &&
      lock.granted !== undefined &&
      lock.unlock === undefined
    ) {
      this.#fail(
        lock.session,
        `no master has lock ${lock.sessionLock} on ${showKey(lock.key)} any more`,
      )
    } else {
      if (answer.kind === 'reclaimed') holders.onReclaimed(lock, from, answer)
      else holders.onGone(lock)
      this.#unanswered.get(lock.session)?.delete(lock)
      this.#endIfDone(lock.session)
    }
  }

  #endIfDone(session: number): void {
    if (this.#unanswered.get(session)?.size !== 0) return
    this.#unanswered.delete(session)
    this.#tables.emit({ kind: 'route', session, step: 'reclaimed' })
  }

  #fail(session: number, reason: string): void {
    this.#tables.emit({ kind: 'route', session, step: 'failed', reason })
  }
}

/** The checks on a ledger entry that request validation does not cover. */
function entryError(
  { lock, value, noted, token = 0n }: LedgerEntry,
  { locks, lone }: SessionLocks,
  key: ResourceKey,
): string | undefined {
  if (locks.has(lock) || lone.has(lock)) return 'the session has that number already'
  const sequence = Math.max(value?.sequence ?? 0, noted?.sequence ?? 0)
  const isTooLarge = sequence > ledgerNumberMax || (value?.bytes.length ?? 0) > valueBytesMax
  return isTooLarge || !isToken(token) || !isKey(key)
    ? 'no node has given it that name, value or token'
    : undefined
}
