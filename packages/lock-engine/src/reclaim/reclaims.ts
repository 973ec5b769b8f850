/**
 * The engine's entry point for session failover. Begins and ends each session's attachment to this node
 * (route), and dispatches route and reclaim messages.
 *
 * Invariant: when a session migrates away, this node drops its lock records without unlocking them. An unlock
 * could free a lock that the client is about to reclaim. A leftover record could be reported to a new master
 * after the client has released the lock.
 */
import type { Epoch, NodeId } from '@holdfast/primitives'
import type { HeldLock } from '../holder/lock.ts'
import { type CompactLock, reportedNumberOf, unmastered } from '../model/compact-lock.ts'
import { flag, has } from '../model/flags.ts'
import type { Route } from '../model/route.ts'
import type { RouteMessage } from '../protocol/route-messages.ts'
import type { Job } from '../services/long-work.ts'
import { visitsPerRecord } from './compact-claims.ts'
import { HolderReclaims } from './holder-reclaims.ts'
import { MasterReclaims } from './master-reclaims.ts'
import { sweep } from './sweep.ts'
import type { ReclaimTables } from './tables.ts'

export class Reclaims {
  readonly holder: HolderReclaims
  readonly master: MasterReclaims
  readonly #tables: ReclaimTables

  constructor(tables: ReclaimTables) {
    this.#tables = tables
    this.holder = new HolderReclaims(tables)
    this.master = new MasterReclaims(tables)
  }

  /** With `replays`, the session's calls are treated as replayed until its `reclaims-end`. */
  begin(session: number, route: Route, replays: boolean): void {
    const { holders, masters, view } = this.#tables
    const entry = holders.registry.sessions.get(session)
    if (entry === undefined) return
    if (replays) {
      entry.phase = 'replaying'
      this.holder.begin(session)
    }
    holders.registry.routes.set(session, { route, told: new Set(), isKnown: false })
    masters.copies.routes.learn(view.self, session, route)
  }

  /** See `Services.hasRoute`. */
  has(session: number, to: NodeId | undefined): boolean {
    const own = this.#tables.holders.registry.routes.get(session)
    if (own === undefined) return false
    if (to === undefined || to === this.#tables.view.self || own.told.has(to)) return true
    own.told.add(to)
    own.isKnown = true
    this.#tables.send(to, { kind: 'route', session, route: own.route })
    return true
  }

  /**
   * Drops the holder's records of a session that has migrated away, without unlocking anything. The session's
   * orphans stay.
   */
  *forget(session: number): Job {
    const entry = this.#tables.holders.registry.sessions.get(session)
    this.holder.stop(session)
    if (entry !== undefined) entry.phase = 'replaced'
    const found = { mayLeaveOrphan: false }
    while (entry !== undefined && entry.compact.size + entry.locks.size > 0) {
      for (const lock of entry.compact.scan()) yield this.#forgetCompact(entry.compact.get(lock))
      for (const lock of entry.locks.values()) yield* this.#forgetSubtree(lock, found)
    }
    this.#tables.emit({ kind: 'route', session, step: 'forgotten', ...found })
  }

  /** Of a lock that this node masters, the master copy stays. */
  #forgetCompact(lock: CompactLock | undefined): void {
    if (lock === undefined) return
    const { holders, masters, compact, view } = this.#tables
    const { session } = lock
    const route = masters.copies.routes.of(view.self, session)
    if (has(lock.terms, unmastered)) compact.processCopies.drop(lock)
    else if (route === undefined) compact.expand(lock)
    else {
      holders.compact.remove(session, lock.lock)
      const number = reportedNumberOf(lock) ?? holders.registry.nextNumber()
      compact.masterCopies.bind(lock, { key: route, holder: view.self, session, route }, number)
    }
  }

  /** No child outlives its parent. */
  *#forgetSubtree(lock: HeldLock, found: { mayLeaveOrphan: boolean }): Job {
    for (const child of lock.below ?? []) yield* this.#forgetSubtree(child, found)
    found.mayLeaveOrphan ||= mayLeaveOrphan(lock)
    if (this.#tables.holders.registry.lockOf(lock.session, lock.sessionLock) === lock)
      this.#forgetLock(lock)
    yield this.#tables.countVisits(visitsPerRecord)
  }

  #forgetLock(lock: HeldLock): void {
    const { key, mastery } = lock.tree
    // A record of the lock may still be in flight, and would create its tree.
    const isTakenOver =
      mastery !== undefined && mastery.takenOver > 0 && mastery.master !== this.#tables.view.self
    if (isTakenOver && !lock.isReclaiming) this.#tables.movedTrees.add(key, mastery)
    this.#tables.holders.forget(lock)
  }

  /** Call this before the holder ends the session. The masters free the locks that this node has forgotten. */
  end(session: number): void {
    const { holders, view } = this.#tables
    const own = holders.registry.routes.get(session)
    if (own === undefined) return
    holders.registry.routes.delete(session)
    const sweeps = holders.registry.sessions.get(session)?.phase === 'replaced'
    const others = own.isKnown ? view.members.filter(({ id }) => id !== view.self) : []
    for (const { id } of others) this.#tables.send(id, { kind: 'route-end', session, sweeps })
    this.#onEnd(view.self, session, sweeps)
  }

  #onEnd(from: NodeId, session: number, sweeps: boolean): void {
    const route = this.#tables.masters.copies.routes.end(from, session)
    if (route !== undefined && sweeps) sweep(this.#tables, route)
  }

  /** `epoch`: the view of the sender. */
  onMessage(from: NodeId, epoch: Epoch, message: RouteMessage): void {
    const { masters, view } = this.#tables
    if (message.kind === 'route') masters.copies.routes.learn(from, message.session, message.route)
    else if (message.kind === 'route-end') this.#onEnd(from, message.session, message.sweeps)
    else if (message.kind === 'lone-taken')
      this.#tables.takeover.compact.batches.onTaken(from, message.takenOver)
    else if (epoch !== view.epoch) return
    else if (message.kind === 'reclaim' || message.kind === 'reclaim-batch')
      this.master.onReclaim(from, message)
    else if (message.kind === 'reclaim-verdicts') this.holder.onVerdicts(from, message)
    else this.holder.onAnswer(from, message)
  }

  /** Every member has sent its transfers for the installed view. */
  onTransfersDone(): void {
    this.master.onTransfersDone()
    this.holder.onTransfersDone()
  }

  *install(lost: ReadonlySet<NodeId>): Job {
    for (const { told } of this.#tables.holders.registry.routes.values()) {
      for (const node of lost) told.delete(node)
      yield
    }
    this.master.install()
    yield* this.holder.install()
  }
}

/** True for an adoption or a persistent lock whose request, conversion or reclaim has not completed. */
function mayLeaveOrphan({ traits, pending, isReclaiming }: HeldLock): boolean {
  const isOpen = pending !== undefined || isReclaiming
  return isOpen && has(traits | (pending?.flags ?? 0), flag.persistent | flag.adopt)
}
