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
import type { Reclaim, ReclaimAnswer, ReclaimVerdicts } from '../protocol/route-messages.ts'
import type { Job } from '../services/long-work.ts'
import { lockRecord } from '../takeover/lock-records.ts'
import { visitsPerClaim } from './batch-verdicts.ts'
import { CompactClaims, visitsPerRecord } from './compact-claims.ts'
import { overlaps } from './overlap.ts'
import { claimOf } from './plain-entry.ts'
import type { ReclaimTables } from './tables.ts'

/** State carried over from the replies that redirected a reclaim. */
type Redirect = Pick<Reclaim, 'takenOver' | 'isRefuted' | 'counter'>

/** The reclaims of one session, from its first entry until its last answer. */
interface Move {
  readonly claims: CompactClaims
  /** The full records that were sent in this view, and have no answer. */
  readonly unanswered: Set<HeldLock>
  /** The full records yet to be sent in this view. Unknown while there are claims, because each may become one. */
  unsent: Iterator<HeldLock | undefined, void> | 'none' | undefined
}

const WINDOW_MIN = 8

export class HolderReclaims {
  readonly #tables: ReclaimTables
  readonly #moves = new Map<number, Move>()
  readonly #formerOrphans = new WeakSet<HeldLock>()
  #hasTransfers = false

  constructor(tables: ReclaimTables) {
    this.#tables = tables
  }

  begin(session: number): void {
    const claims = new CompactClaims(this.#tables, session)
    this.#moves.set(session, { claims, unanswered: new Set(), unsent: undefined })
  }

  isUnderWay(session: number): boolean {
    return this.#moves.has(session)
  }

  #replaying(session: number): SessionLocks | undefined {
    const entry = this.#tables.holders.registry.sessions.get(session)
    return entry?.phase === 'replaying' ? entry : undefined
  }

  /** True if a session may fail over with `size` locks, of which `more` have yet to come. */
  hasRoom(size: number, more: number): boolean {
    const { capacity, holders, limits } = this.#tables
    return (
      size <= limits.locksPerSessionMax && capacity.takesFailover(size, holders.lockCount + more)
    )
  }

  take(session: number, entries: readonly LedgerEntry[], places: readonly LedgerPlace[]): void {
    const locks = this.#replaying(session)
    if (locks === undefined) return
    // The client may have announced fewer, and memory may have become short since.
    const size = locks.locks.size + locks.compact.size + entries.length
    if (entries.length > 0 && !this.hasRoom(size, entries.length)) {
      this.#fail(session, `the node has no memory for ${size} locks of one session: hold fewer`)
      return
    }
    this.#tables.countVisits(entries.length * visitsPerClaim)
    for (const entry of entries) {
      if (this.#claim(session, locks, entry)) continue
      this.#tables.countVisits(visitsPerRecord)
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

  /** Notes a plain lock in compact form. Returns false for any other entry. */
  #claim(session: number, locks: SessionLocks, entry: LedgerEntry): boolean {
    const isNew = !locks.compact.has(entry.lock) && !locks.locks.has(entry.lock)
    const claim = isNew ? claimOf(this.#tables, session, entry) : undefined
    if (claim === undefined) return false
    this.#tables.compact.processCopies.addClaim(locks, claim)
    this.#moves.get(session)?.claims.add(claim)
    return true
  }

  /** Creates the holder's record of a granted lock. Returns an error message if the entry is invalid. */
  #hold(session: number, locks: SessionLocks, entry: LedgerEntry): HeldLock | string {
    const { holders, compact, now } = this.#tables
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
    if (entry.parent !== undefined) compact.expandOne(session, entry.parent)
    const parent = entry.parent === undefined ? undefined : locks.locks.get(entry.parent)
    const key =
      parent === undefined ? keyOfPath(entry.resource) : keyBelow(parent.key, entry.resource.name)
    const attributes = this.#tables.attributesOf(key)
    const error =
      entryError(entry, locks, key) ??
      newLockError({ call, parent, attributes: widestAttributes }, false)
    if (error !== undefined) return error
    compact.expandKey(rootOf(key))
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
    this.#tables.begin(this.#proceed(session))
  }

  /**
   * Resends unanswered reclaims: masters drop those of the previous view, and this node drops their replies.
   */
  *install(): Job {
    this.#hasTransfers = false
    for (const [session, move] of this.#moves) {
      move.claims.install()
      move.unanswered.clear()
      move.unsent = undefined
      yield this.#tables.later(this.#proceed(session))
    }
  }

  onTransfersDone(): void {
    if (this.#hasTransfers) return
    this.#hasTransfers = true
    if (this.#moves.size > 0) this.#tables.later(this.#proceedAll())
  }

  *#proceedAll(): Job {
    for (const [session, { claims }] of this.#moves) {
      if (claims.maySend) this.#tables.later(this.#proceed(session))
      yield
    }
  }

  /** The session has ended or migrated again. */
  stop(session: number): void {
    this.#moves.delete(session)
  }

  onVerdicts(from: NodeId, verdicts: ReclaimVerdicts): void {
    this.#moves.get(verdicts.session)?.claims.onVerdicts(from, verdicts)
    this.#tables.begin(this.#proceed(verdicts.session))
  }

  /** Sends what may be sent. Several of these jobs may run for one session. */
  *#proceed(session: number): Job {
    const move = this.#moves.get(session)
    if (move === undefined || this.#replaying(session) !== undefined) return
    // This node answers its own batches, so E1 holds them back here.
    while (this.#hasTransfers && move.claims.maySend && this.#moves.has(session))
      yield move.claims.sendSome()
    if (move.claims.isDone) move.unsent ??= this.#unconfirmed(session)
    while (this.#moves.get(session) === move && this.#sendRecord(move)) yield
    this.#endIfDone(session)
  }

  /** Returns false when no record may be sent now. */
  #sendRecord(move: Move): boolean {
    if (typeof move.unsent !== 'object' || move.unanswered.size >= this.#windowMax) return false
    const { done, value: lock } = move.unsent.next()
    if (done === true) move.unsent = 'none'
    else if (lock !== undefined) {
      move.unanswered.add(lock)
      this.#sendReclaim(lock)
      this.#tables.countVisits(visitsPerRecord)
    }
    return done !== true
  }

  /** The most unanswered records of one session. The messages of all other sessions queue behind them. */
  get #windowMax(): number {
    return WINDOW_MIN + (this.#tables.limits.portion >> 1)
  }

  /** Granted locks go first, because a request may wait for one. Yields `undefined` for a step without a result. */
  *#unconfirmed(session: number): Generator<HeldLock | undefined, void> {
    const requests: HeldLock[] = []
    for (const lock of this.#tables.holders.registry.locksOfSession(session)) {
      if (lock.isReclaiming && lock.granted === undefined) requests.push(lock)
      yield lock.isReclaiming && lock.granted !== undefined ? lock : undefined
    }
    yield* requests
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
      this.#onAnswered(lock)
    }
  }

  #onAnswered(lock: HeldLock): void {
    const move = this.#moves.get(lock.session)
    move?.unanswered.delete(lock)
    if (move?.unsent === 'none') this.#endIfDone(lock.session)
    else if (move?.unanswered.size === this.#windowMax >> 1)
      this.#tables.later(this.#proceed(lock.session))
  }

  #endIfDone(session: number): void {
    const move = this.#moves.get(session)
    if (move?.unsent !== 'none' || move.unanswered.size > 0) return
    this.#moves.delete(session)
    this.#tables.emit({ kind: 'route', session, step: 'reclaimed' })
  }

  #fail(session: number, reason: string): void {
    this.#tables.emit({ kind: 'route', session, step: 'failed', reason })
  }
}

/** The checks on a ledger entry that request validation does not cover. */
function entryError(
  { lock, value, noted, token = 0n }: LedgerEntry,
  { locks, compact }: SessionLocks,
  key: ResourceKey,
): string | undefined {
  if (locks.has(lock) || compact.has(lock)) return 'the session has that number already'
  const sequence = Math.max(value?.sequence ?? 0, noted?.sequence ?? 0)
  const isTooLarge = sequence > ledgerNumberMax || (value?.bytes.length ?? 0) > valueBytesMax
  return isTooLarge || !isToken(token) || !isKey(key)
    ? 'no node has given it that name, value or token'
    : undefined
}
