/**
 * The lock engine: the lock tables of one node.
 *
 * A tag such as `G2` refers to an invariant in a file header: H holder table, G master table, D directory, W
 * adoptions, B deadlock search, E reclaims, F fencing tokens, L compact locks, O open lockspaces, S takeover
 * steps.
 *
 * Holders (the nodes whose sessions have the locks), directory nodes and masters exchange messages:
 *
 *     session ── call ──► holder ── lookup ──────────► directory
 *                            │  ◄── master-is / appointed ──┘
 *                            ├── request, convert, unlock, cancel ──► master
 *                            └◄─ granted, queued, denied, unlocked, blocking ─┘
 *
 * A node's messages to itself take the same path in memory, so an operation on a local master needs no
 * network message. `dispatch.ts` routes each message to its table, and `protocol/` defines those not shown
 * here.
 *
 * Most locks need no message at all: `session-inputs.ts` first offers each call to `compact/`, the fast path for
 * uncontended locks. This file expands a compact lock before handling a message about its name, and offers
 * `appointed` to `compact/`, too. The modules make these synchronous calls:
 *
 *     holder       ──► master        is this node the master? (`masteryOf`)
 *                  ──► queries       the master of this lock has replied (`onAnswered`)
 *     directory    ──► master        is this node the master? Become the master; serve this lookup as a request
 *     master       ──► deadlock      watch this lock
 *                  ──► remastering   a node has used that tree
 *     compact      ──► holder        add, remove, compact and expand a lock (`CompactIndex`); read the sessions
 *                  ──► master        remove a tree, or restore it with its copy; read the copies
 *                  ──► directory     may this node master the name? Add or delete its entry; record its token counter
 *                  ──► remastering   do other nodes use this name?
 *                  ──► takeover      this name expands (`onExpand`), only while entries are being sent
 *     reclaim      ──► holder        create or drop the records of a session; `onReclaimed`, `onGone`
 *                  ──► master        rebind a copy, or free it; `takeover/` accepts it in a closed tree
 *                  ──► directory     who masters this name? Take it over
 *                  ──► compact       expand this lock, or this name
 *     deadlock     ──► master        read the queues; deny the victim
 *                  ──► holder        read the pending calls
 *     spaces       ──► holder        take the locks that keep a lockspace open; read and free the locks of a session
 *                  ──► compact       likewise
 *     queries      ──► master        read the locks
 *                  ──► compact       likewise
 *                  ──► holder        purge the orphans
 *     remastering  ──► master        count the locks of a tree
 *     saved        ──► holder        read the locks; request a saved lock again; `restoreGrant`
 *                  ──► master        read the copies; `restoreGrant`
 *                  ──► compact       expand this lock
 *     takeover     ──► each module   rewrite the tables, or announce the view (`takeover-steps.ts`)
 *
 * Only `takeover/` writes to the locks of another table. Through the shared `services/`, a table sends
 * messages and events, reads lockspace attributes, and learns which takeovers are superseded.
 */

import { type Epoch, earliestOf, type Instant, type NodeId } from '@holdfast/primitives'
import { invariant } from '@holdfast/primitives/internal'
import type { SearchLimits } from '../deadlock/search-limits.ts'
import { type Census, takeCensus } from '../inspect/census.ts'
import { checkTables } from '../inspect/invariants.ts'
import { type LockSummary, subtreeOf, summariesOf, summaryOf } from '../inspect/lock-summary.ts'
import { findLongWaits, type LongWait } from '../inspect/long-waits.ts'
import {
  countsOf,
  describeTables,
  type EngineLockReport,
  type HeldReport,
  heldReports,
  lockReports,
  resourceOf,
  type SessionCounts,
} from '../inspect/reports.ts'
import { tokenOfCompact } from '../model/compact-lock.ts'
import { defaultLimits, type EngineLimits } from '../model/limits.ts'
import { reservedSession } from '../model/lock-id.ts'
import { lockModes } from '../model/lock-mode.ts'
import type { EngineEvent, LockCall, ResourceName } from '../model/messages.ts'
import { isPlainLabel } from '../model/plain-calls.ts'
import type { EngineView } from '../model/view.ts'
import { isDeadlockMessage } from '../protocol/deadlock-messages.ts'
import { isLockMessage } from '../protocol/lock-messages.ts'
import { isQueryMessage } from '../protocol/query-messages.ts'
import { isRouteMessage } from '../protocol/route-messages.ts'
import type { MasteryTuning } from '../remastering/activity.ts'
import { interestIn } from '../remastering/interest.ts'
import type { LockTimes } from '../services/lock-times.ts'
import { SizeWarning } from '../services/size-warning.ts'
import { dispatch } from './dispatch.ts'
import type { EngineInput, EngineOutput, LockEngine, Portion, Rest } from './lock-engine.ts'
import { restoreLock } from './saved/restore.ts'
import { saveOrphans } from './saved/save.ts'
import type { SavedLock, SavedRequest, SavedSession, SavedValue } from './saved/saved-lock.ts'
import { restoreValue, saveValues } from './saved/values.ts'
import { SessionInputs } from './session-inputs.ts'
import { noView, Tables } from './tables.ts'
import { TakeoverSteps } from './takeover-steps.ts'

/** The settings of one engine. */
export interface LockEngineOptions {
  readonly limits?: Partial<EngineLimits>
  /** The limits of the deadlock search. */
  readonly search?: Partial<SearchLimits>
  /** Decides when trees move to another master. */
  readonly mastery?: Partial<MasteryTuning>
  /**
   * Whether uncontended local locks are stored in compact form (see `compact/`). Default true. Tests turn it off
   * to verify that it affects only speed and memory.
   */
  readonly loneLocks?: boolean
  /** A random 32-bit number, so that no client can choose names that slow down the table of names. Default 0. */
  readonly hashSeed?: number | undefined
}

/** Creates the lock tables for one incarnation of a node. They start empty, and act only after `install`. */
export function createLockEngine(options: LockEngineOptions = {}): LockEngine {
  return new Engine(new Tables({ ...defaultLimits, ...options.limits }, options))
}

class Engine implements LockEngine {
  readonly #tables: Tables
  readonly #sessions: SessionInputs
  readonly #steps: TakeoverSteps
  readonly #sizeWarning = new SizeWarning()

  constructor(tables: Tables) {
    this.#tables = tables
    this.#sessions = new SessionInputs(tables)
    this.#steps = new TakeoverSteps(tables)
  }

  // --- the state machine -----------------------------------------------------------------------

  handle(input: EngineInput, now: Instant): void {
    const tables = this.#tables
    tables.now = now
    // A session may open while the node must not act, or during a step of recovery. That changes no lock.
    if (input.kind === 'session-opened')
      tables.holders.openSession(input.session, input.label, input.wantsQueued)
    else if (input.kind === 'session-quota') tables.holders.registry.quotas.set(input)
    else if (input.kind === 'session-joint') tables.join(input.session, input.program)
    else if (input.kind === 'session-tasks') tables.graph.tasks.note(input)
    else if (input.kind === 'session-route')
      tables.reclaims.begin(input.session, input.route, input.replays)
    else {
      invariant(!this.#steps.isPaused, 'the engine gets no input during a step of recovery') // S1
      tables.masters.runDuePasses()
      if (input.kind === 'tick') this.#tick(now)
      else if (input.kind === 'received') this.#onReceived(input.from, input.epoch, input.message)
      else this.#sessions.take(input)
      tables.handleOwnMessages()
    }
  }

  #tick(now: Instant): void {
    const { longWork, queries, compact, masters, holders, search } = this.#tables
    longWork.proceed(() => this.#tables.handleOwnMessages())
    queries.tick()
    compact.idle.tick()
    masters.trees.retireIdle()
    holders.tick()
    search.tick(now)
    const full = Math.max(holders.registry.locks.size, masters.copies.size)
    const warning = this.#sizeWarning.check(holders.compact.count + compact.masterCopies.size, full)
    if (warning !== undefined) this.#tables.observe(warning)
    // Remastering needs a new view, which would restart a recovery in progress.
    if (this.#tables.isOpen) this.#proposeMoves(now)
  }

  #proposeMoves(now: Instant): void {
    const tables = this.#tables
    const moves = tables.activity.notes(now, (root, locksMax) =>
      interestIn(tables, tables.masters.trees.treeOf(root), locksMax),
    )
    if (moves !== undefined) tables.proposals.move(moves)
  }

  #onReceived(from: NodeId, epoch: Epoch, message: unknown): void {
    const { view, compact, search, queries, now } = this.#tables
    if (isLockMessage(message)) {
      compact.expandNamedIn(from, message)
      const isAppointed = message.kind === 'appointed' && epoch === view.epoch
      if (!isAppointed || !compact.takeAppointed(from, message))
        dispatch(this.#tables, { from, epoch, message })
    } else if (isDeadlockMessage(message)) {
      if (epoch === view.epoch) search.onMessage(from, message, now)
    } else if (isQueryMessage(message)) {
      if (epoch === view.epoch) queries.onMessage(from, message)
    } else if (isRouteMessage(message)) this.#tables.reclaims.onMessage(from, epoch, message)
    else this.#tables.observe({ kind: 'rejected', from, reason: 'not a lock message' })
  }

  onMemory(isShort: boolean): void {
    const { capacity, holders, masters } = this.#tables
    capacity.onMemory(isShort, holders.registry.lockCount, masters.copies.size)
  }

  hasRoomFor(locks: number): boolean {
    return this.#tables.reclaims.holder.hasRoom(locks, locks)
  }

  get memoryFault(): string | undefined {
    const { capacity, holders } = this.#tables
    return capacity.isMemoryShort ? capacity.error(holders.registry.lockCount) : undefined
  }

  /** Ends an event-loop turn, which resets the budget for background work. */
  drain(): readonly EngineOutput[] {
    this.#tables.longWork.newTurn()
    return this.#tables.takeOutputs()
  }

  deadline(): Instant | undefined {
    const { now, longWork, masters, holders, search, activity, queries, compact } = this.#tables
    if (!longWork.isOver) return now
    return earliestOf(
      masters.deadline(),
      holders.deadline(),
      search.deadline(),
      this.#tables.isOpen ? activity.deadline() : undefined,
      queries.deadline(),
      compact.idle.deadline(),
    )
  }

  grantNow(
    session: number,
    { lock, resource, mode, notify, label }: Parameters<LockEngine['grantNow']>[1],
    now: Instant,
  ): bigint | 'no-token' | undefined {
    this.#tables.now = now
    const isWrong = !lockModes.includes(mode) || typeof notify !== 'boolean' || !isPlainLabel(label)
    if (isWrong || this.#tables.view === noView || this.#sessions.isLeaving(session))
      return undefined
    const compact = this.#tables.compact.take(session, {
      lock,
      resource,
      mode,
      notify,
      alone: true,
      label,
    })
    return compact && (tokenOfCompact(compact) ?? 'no-token')
  }

  completeNow(session: number, call: LockCall, now: Instant): EngineEvent | undefined {
    invariant(!this.#steps.isPaused, 'no call completes during a step of recovery') // S1
    this.#tables.now = now
    if (this.#tables.view === noView || this.#sessions.isLeaving(session)) return undefined
    return this.#tables.compact.call(session, call)
  }

  freeNow(session: number, lock: number, now: Instant): boolean {
    this.#tables.now = now
    return (
      !this.#sessions.isLeaving(session) && this.#tables.compact.free(session, lock) !== undefined
    )
  }

  // --- the tables, as recovery drives them ----------------------------------------------------------

  install(view: EngineView, now: Instant): Rest {
    return this.#steps.begin(this.#steps.install(view), now)
  }

  transfers(): Portion {
    return this.#steps.transfers()
  }

  resume(): Rest {
    return this.#steps.begin(this.#steps.resume(), this.#tables.now)
  }

  accept(from: NodeId, record: unknown): void {
    this.#steps.accept(from, record)
  }

  transfersDone(): void {
    this.#tables.reclaims.onTransfersDone()
  }

  activate(now: Instant): Rest {
    return this.#steps.begin(this.#steps.activate(), now)
  }

  open(now: Instant): Rest {
    return this.#steps.begin(this.#steps.open(), now)
  }

  // --- state saved across a restart ------------------------------------------------------------

  save(
    sessions: Iterable<number>,
    { withOrphans }: { withOrphans: boolean },
  ): ReadonlyMap<number, SavedSession> {
    return withOrphans ? saveOrphans(this.#tables, new Set(sessions)) : new Map()
  }

  restore(session: number, lock: SavedLock | SavedRequest, now: Instant): boolean {
    this.#tables.now = now
    return restoreLock(this.#tables, session, lock)
  }

  saveValues(sessions: Iterable<number>): ReturnType<LockEngine['saveValues']> {
    return saveValues(this.#tables, new Set(sessions))
  }

  expectAllValues(): void {
    this.#tables.takeover.master.expectAllValues()
  }

  restoreValue(value: SavedValue): void {
    restoreValue(this.#tables, value)
  }

  // --- inspection ------------------------------------------------------------------------------

  get isSpent(): boolean {
    return this.#tables.longWork.isSpent
  }

  get workDone(): number {
    return this.#tables.longWork.done
  }

  sizeOf(session: number): number {
    return this.#tables.holders.registry.sizeOf(session)
  }

  hasPersistentLocks(session: number): boolean {
    return this.#tables.holders.registry.hasPersistentLocks(session)
  }

  get #mastersNoLock(): boolean {
    return this.#tables.masters.copies.size + this.#tables.compact.masterCopies.size === 0
  }

  get reserved(): LockEngine['reserved'] {
    return this.#tables.reserved
  }

  get times(): LockTimes {
    return this.#tables.times
  }

  get lockCount(): number {
    return this.#tables.holders.lockCount
  }

  get rowCount(): number {
    return this.#tables.rowCount
  }

  get idle(): boolean {
    return this.#tables.holders.lockCount === 0 && this.#mastersNoLock
  }

  get quiet(): boolean {
    return this.#mastersNoLock && this.#tables.holders.isQuiet
  }

  get hasOnlyOrphans(): boolean {
    const { holders, masters, compact } = this.#tables
    return holders.isQuiet && compact.masterCopies.size === 0 && masters.copies.areAllOrphans
  }

  get hasOrphans(): boolean {
    return this.#tables.holders.registry.orphans.size > 0
  }

  watchOrphans(listener: (session: number) => void): void {
    this.#tables.onOrphanEnd = listener
  }

  isOrphan(session: number, lock: number): boolean {
    if (session === reservedSession)
      return this.#tables.masters.placeholders.byId.values().some((one) => one.lock === lock)
    return this.#tables.holders.registry.orphanOf(session, lock) !== undefined
  }

  sessionsWithLocks(): readonly number[] {
    return this.#tables.holders.registry.sessionsWithLocks()
  }

  isLeaving(session: number): boolean {
    return this.#sessions.isLeaving(session)
  }

  holds(session: number): boolean {
    return this.#tables.holders.registry.holds(session)
  }

  knows(session: number): boolean {
    const { sessions, leftBehind } = this.#tables.holders.registry
    return sessions.has(session) || leftBehind.has(session)
  }

  countsOf(session: number): SessionCounts {
    return countsOf(this.#tables.holders.registry.sessions.get(session))
  }

  usageOf(session: number): SessionCounts {
    const entry = this.#tables.holders.registry.sessions.get(session)
    const { held, waiting } = countsOf(entry)
    return { held: held - (entry?.tally?.auxiliary ?? 0), waiting }
  }

  countOrphans(): number {
    const { holders, masters, reserved, view } = this.#tables
    const { ticketsAndMarkers } = masters.placeholders
    const isFirst = view.members[0]?.id === view.self
    return (
      holders.registry.orphans.size + reserved.countOrphans() + (isFirst ? ticketsAndMarkers : 0)
    )
  }

  placeOf(session: number, lock: number): LockSummary | undefined {
    return summaryOf(this.#tables.holders.registry.sessions.get(session), lock)
  }

  placesOf(session: number, owner?: string): Iterable<readonly [number, LockSummary]> {
    return summariesOf(this.#tables.holders.registry, session, owner)
  }

  subtreeOf(session: number, lock: number): readonly number[] {
    return subtreeOf(this.#tables.holders.registry.sessions.get(session), lock)
  }

  locks(limit: number, options = {}): readonly EngineLockReport[] {
    return lockReports(this.#tables, limit, options)
  }

  census(): Generator<void, Census> {
    return takeCensus(this.#tables)
  }

  longWaits(after: Instant, until: Instant): Generator<void, readonly LongWait[]> {
    return findLongWaits(this.#tables.masters.trees, after, until)
  }

  taskHoldsOf(session: number, lock: number): readonly number[] | undefined {
    return this.#tables.graph.tasks.reportOf(session, lock)?.holds
  }

  resourceOf(session: number, lock: number): ResourceName | undefined {
    return resourceOf(this.#tables.holders.registry.sessions.get(session), lock)
  }

  held(): readonly HeldReport[] {
    return heldReports(this.#tables)
  }

  checkInvariants(): void {
    checkTables(this.#tables.masters, this.#tables.holders)
    this.#tables.compact.reader.check()
  }

  describe(): string {
    return describeTables(this.#tables)
  }
}
