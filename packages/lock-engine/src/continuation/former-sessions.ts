/**
 * The *former sessions* of this node: sessions that another session continues, here or on another node. This
 * node ends the former session and offers its locks to the heir, one by one:
 *
 *   session-ask ──► the session ends, and each of its calls is cancelled, except the requests that wait
 *                     ├─ the master has answered, so the state of the lock is certain ──► session-lock
 *                     └─ the master has queued the request, which is a placeholder now ──► session-wait
 *   session-taken ──► the session may close, which frees its placeholders and each lock that no heir has adopted
 *
 * Invariants:
 *   C1  A session gets a lock only if it shows the right ticket. The former session is granted nothing more.
 *   C2  This node offers a lock when the master has handled all its messages about that lock. The cancel is
 *       the last of these messages, and it has an answer. So the new holder learns the real state of the lock.
 *   C3  This node keeps each lock until its master has given it to the new holder, or the session closes.
 *   C4  A placeholder is never offered as a lock, also when the master grants it. So no program uses it, and
 *       it leaves neither an orphan nor a value that is not valid.
 */
import { isSameSecret, type NodeId } from '@holdfast/primitives'
import { canHaveBackup, lastSettledAttempt } from '../holder/backups.ts'
import type { HolderTable } from '../holder/holder-table.ts'
import type { HeldLock } from '../holder/lock.ts'
import type { LockRegistry, SessionLocks } from '../holder/registry.ts'
import { stayingAsOrphans } from '../holder/subtree.ts'
import { flag, has } from '../model/flags.ts'
import type { ContinuationMessage } from '../protocol/continuation-messages.ts'
import type { ClusterView, Services } from '../services/services.ts'
import { isWaiting } from './awaited-places.ts'

/** How many tickets of taken sessions a node remembers. That is enough for all sessions that it serves by default. */
const takenMax = 10_000

type Ask = Extract<ContinuationMessage, { readonly kind: 'session-ask' }>

export interface FormerOrders {
  /** Makes the usual records for a lone lock of the session. */
  unfold(session: number, sessionLock: number): void
  /**
   * `continued`: the session has ended. `taken`: each lock has its new holder, so the session may be closed.
   */
  tell(what: 'session-continued' | 'session-taken', session: number): void
}

/** The session that asks, and its node. */
interface Heir {
  readonly to: NodeId
  readonly former: number
  readonly heir: number
  readonly call: number
}

/** A continuation, as the node of the former session sees it. */
interface Continuation extends Heir {
  /** Locks for which the master has not answered yet. */
  readonly unsure: Set<HeldLock>
  /** True when all locks of the session have been visited. */
  isListed: boolean
}

export class FormerSessions {
  readonly #engine: Services & ClusterView
  readonly #holders: HolderTable
  readonly #registry: LockRegistry
  readonly #orders: FormerOrders
  /**
   * By the former session. A program whose connections break one after the other asks in several sessions, and
   * its questions may come in any order. Each gets an answer, and the master gives each lock to one of them.
   */
  readonly #underWay = new Map<number, Set<Continuation>>()
  /** The placeholders of each former session. */
  readonly #placeholders = new Map<number, Set<HeldLock>>()
  /**
   * The tickets of sessions whose locks an heir has taken, oldest first. That heir's answer may be lost with its connection.
   * The program then asks again, and must learn that no lock was lost here. Otherwise its unlocks would report a loss.
   */
  readonly #taken = new Map<number, string>()

  constructor(engine: Services & ClusterView, holders: HolderTable, orders: FormerOrders) {
    this.#engine = engine
    this.#holders = holders
    this.#registry = holders.registry
    this.#orders = orders
  }

  onAsk(from: NodeId, { former, heir, call, ticket, locks }: Ask): void {
    const entry = this.#registry.sessions.get(former)
    const isKnown = entry?.ticket !== undefined && isSameSecret(entry.ticket, ticket)
    if (locks !== undefined) {
      if (isKnown) this.#nameForBackup({ to: from, former, heir, call }, entry, locks)
      this.#engine.send(from, { kind: 'session-told', former, heir, call, isKnown })
      return
    }
    if (!isKnown) {
      const taken = this.#taken.get(former)
      const wasTaken = taken !== undefined && isSameSecret(taken, ticket)
      this.#engine.send(from, { kind: 'session-told', former, heir, call, isKnown: wasTaken })
      return
    }
    if (this.#registry.noteContinued(entry)) this.#orders.tell('session-continued', former)
    const asked = { to: from, former, heir, call }
    const continuation: Continuation = { ...asked, unsure: new Set(), isListed: false }
    const all = this.#underWay.get(former) ?? new Set()
    this.#underWay.set(former, all.add(continuation))
    this.#engine.begin(this.#list(entry, continuation))
  }

  /** The session goes on. The other node gets what it needs to ask the masters for backups of these locks. */
  #nameForBackup(to: Heir, entry: SessionLocks, locks: readonly number[]): void {
    for (const number of locks) {
      this.#orders.unfold(to.former, number)
      const lock = entry.locks.get(number)
      if (lock === undefined || !canHaveBackup(lock)) continue
      // A new master may not know that the two are partners. Its ordinary notice then ends the backup.
      this.#offer(to, lock, flag.backup | (lock.pending === undefined ? 0 : flag.notify))
    }
  }

  /** Parents go first, because the new holder cannot have a lock whose parent it does not have. */
  *#list(entry: SessionLocks, continuation: Continuation): Generator<void, void> {
    for (const lock of entry.lone.each().map((lone) => lone.lock)) {
      this.#orders.unfold(continuation.former, lock)
      yield
    }
    const locks = [...entry.locks.values()].sort((a, b) => a.key.length - b.key.length)
    for (const lock of locks) {
      if (!this.#isUnderWay(continuation)) return
      if (this.#registry.adoptedEarly.has(lock)) this.#holders.letGo(lock)
      else if (this.#registry.locks.get(lock.number) === lock && lock.unlock === undefined) {
        continuation.unsure.add(lock)
        this.#makeSure(lock)
      }
      yield
    }
    continuation.isListed = true
    if (this.#isUnderWay(continuation)) this.#endIfTold(continuation)
  }

  /** False when the session has ended, or when the heir's node is lost. */
  #isUnderWay(continuation: Continuation): boolean {
    return this.#underWay.get(continuation.former)?.has(continuation) === true
  }

  /** A request needs no cancel, because the master answers the request itself. */
  #makeSure(lock: HeldLock): void {
    if (isWaiting(lock) && lock.wasSent) this.onAnswered(lock)
    else this.#holders.confirm(lock)
  }

  /** The master of a lock has answered, or the lock is gone. */
  onAnswered(lock: HeldLock): void {
    const isQueued = lock.pending?.order !== undefined && isWaiting(lock)
    if (!isQueued && (lock.pending !== undefined || lock.cancel !== undefined)) return
    for (const continuation of this.#underWay.get(lock.session) ?? []) {
      if (!continuation.unsure.delete(lock)) continue
      if (isQueued || this.#placeholders.get(lock.session)?.has(lock))
        this.#keepPlace(continuation, lock) // C4
      else if (lock.granted !== undefined && lock.unlock === undefined)
        this.#offer(continuation, lock) // C2
      this.#endIfTold(continuation)
    }
  }

  #keepPlace({ to, former, heir, call }: Heir, placeholder: HeldLock): void {
    const { number: lock, sessionLock } = placeholder
    this.#placeholders.set(former, (this.#placeholders.get(former) ?? new Set()).add(placeholder))
    this.#engine.send(to, { kind: 'session-wait', former, heir, call, lock, sessionLock })
  }

  #offer({ to, former, heir, call }: Heir, lock: HeldLock, more = 0): void {
    const { number, sessionLock, key, granted = 'NL', traits, owner, value, partner } = lock
    const parent =
      this.#registry.sessions.get(former)?.parents?.get(sessionLock) ?? lock.parent?.sessionLock
    this.#engine.send(to, {
      kind: 'session-lock',
      former,
      heir,
      call,
      lock: number,
      sessionLock,
      key,
      mode: granted,
      flags: (traits & ~flag.backup) | more | (value.block === undefined ? 0 : flag.useValue),
      ...(owner === undefined ? {} : { owner }),
      ...(parent === undefined ? {} : { parent }),
      ...(partner === undefined ? {} : { partner }),
      ...(has(more, flag.backup) ? { ask: lastSettledAttempt(lock) } : {}),
    })
  }

  #endIfTold({ to, former, heir, call, unsure, isListed }: Continuation): void {
    if (!isListed || unsure.size > 0) return
    this.#engine.send(to, { kind: 'session-told', former, heir, call, isKnown: true })
  }

  onTaken(from: NodeId, { former, heir }: { former: number; heir: number }): void {
    for (const continuation of this.#underWay.get(former) ?? []) {
      if (continuation.to !== from || continuation.heir !== heir) continue
      this.#rememberTicket(former)
      this.#orders.tell('session-taken', former)
    }
  }

  #rememberTicket(session: number): void {
    const ticket = this.#registry.sessions.get(session)?.ticket
    if (ticket !== undefined) this.#taken.set(session, ticket)
    const [oldest = session] = this.#taken.keys()
    if (this.#taken.size > takenMax) this.#taken.delete(oldest)
  }

  /**
   * Call this before the node frees the remaining locks of the session. An heir that still waits hears that no more locks come
   * from here.
   */
  sessionEnded(session: number): void {
    for (const lock of this.#placeholders.get(session) ?? []) this.#holders.dropPlaceholder(lock) // C4
    const hadPlaces = this.#placeholders.delete(session)
    const all = this.#underWay.get(session) ?? []
    this.#underWay.delete(session)
    for (const { to, former, heir, call, unsure, isListed } of all) {
      if (isListed && unsure.size === 0 && !hadPlaces) continue
      const unoffered = isListed ? unsure : this.#registry.sessions.get(session)?.locks.values()
      // The program must not take a lock for freed that stays here as an orphan.
      const isKnown = stayingAsOrphans(unoffered ?? []).size === 0
      this.#engine.send(to, { kind: 'session-told', former, heir, call, isKnown, isOver: true })
    }
  }

  /** Ends the continuations to lost nodes. */
  install(lost: ReadonlySet<NodeId>): void {
    for (const all of this.#underWay.values()) {
      for (const continuation of all) if (lost.has(continuation.to)) all.delete(continuation)
    }
  }
}
