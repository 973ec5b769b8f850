/**
 * After the restart of a single-node cluster: restores orphans and value blocks, and waits for the saved
 * sessions. See `saved-record.ts` for the design.
 *
 * Invariant (K2, K3): `isOver` stays false, which blocks new grants, until the saved state is restored and
 * each saved session has either reclaimed its locks or outlasted its lease. Held locks are not on disk, so
 * without the wait a new client could be granted a lock whose holder is still reconnecting. If the saved
 * sessions are unknown, the node waits for the full lease duration.
 */
import type { LockEngine } from '@holdfast/lock-engine'
import type { SavedLock } from '@holdfast/lock-engine/internal'
import type { Instant, Millis, NodeName } from '@holdfast/primitives'
import type { ExtensionNote, Route, Routes } from '@holdfast/recovery/internal'
import { FAILOVER_MS_MAX } from '@holdfast/recovery/internal'
import type { SessionCall } from '@holdfast/session'
import { isAlone } from '../model/engine-view.ts'
import type { SessionNumber } from '../model/inputs.ts'
import type { NodeMachineOptions } from '../model/options.ts'
import type { Reservations } from '../reservations/reservations.ts'
import type { SessionManager } from '../sessions/session-manager.ts'
import type { SavedLocks, SavedProgram } from './carried-state.ts'
import { type Saved, type SavedRecord, UNKNOWN } from './saved-record.ts'

/** A restart file that is newer than the record's save by more than this belongs to a different save. */
const RESTART_FILE_LAG_MS: Millis = 5_000

const TOUCH_NO_LOCK: readonly SessionCall['kind'][] = ['attach', 'confirm', 'ping', 'close']

/** The parts of the node that a restart uses. */
export interface RestartParts {
  readonly engine: LockEngine
  readonly reservations: Reservations
  readonly record: SavedRecord
  readonly sessionManager: SessionManager
  readonly routes: Routes
  readonly note: ExtensionNote
  /** How long the next incarnation waits for saved sessions. 0 if this one saves none. */
  readonly keptMs: Millis
  /** True when no other node is a member or a voter. */
  isAlone(): boolean
  /** True while the node has its lease and is not shutting down. */
  stays(): boolean
}

/** Incremental work. Each `yield` receives the current time. */
type Steps<Result = void> = Generator<void, Result, Instant>

export class Restoring {
  /** The sessions that may still hold a lease from the previous incarnation. */
  readonly awaited: Set<string>
  readonly #node: RestartParts
  readonly #self: NodeName
  readonly #keptMs: Millis
  /** True if the record does not say which sessions hold leases from the previous incarnation. */
  waitsFullLease: boolean
  /** What is left to restore, in this order. */
  #steps: Steps<unknown>[] = []
  /** Their persistent locks become orphans if these saved sessions do not return (K7). */
  readonly #withPersistentLocks = new Map<string, readonly [SessionNumber, SavedProgram]>()
  #keptUntil: Instant | undefined
  /** True while such a session fails over after `#keptUntil`, and so may still die without a reclaim. */
  #awaitsFailover = false

  constructor(node: RestartParts, { markedAt, timeOfDay, membership }: NodeMachineOptions) {
    const own = node.record.saved && inFormat2(node.record.saved)
    const isOfOther =
      markedAt !== undefined && markedAt - (own?.at ?? -Infinity) > RESTART_FILE_LAG_MS
    const saved = isOfOther ? UNKNOWN : own
    this.#node = node
    this.#self = membership.self.node
    this.#keptMs = saved?.keptMs ?? 0
    this.awaited = new Set(saved?.ids)
    this.waitsFullLease = saved !== undefined && saved.ids === undefined
    if (saved === undefined) return
    const ageMs = timeOfDay === undefined || saved.at === undefined ? 0 : timeOfDay - saved.at
    const isStale = Math.abs(ageMs) > saved.keptMs // K5
    // The restart file may be that of another cluster, which has used this port since.
    this.#load(own ?? {}, isStale || isOfOther)
    node.record.carryForward(saved)
  }

  #load(locks: SavedLocks, isStale: boolean): void {
    const { carried } = this.#node.record
    carried.load(locks)
    if (isStale) carried.dropValues()
    // No session has seen the values, so this needs no write of its own.
    carried.hasShrunk = false
    for (const [session, one] of carried.programs)
      if (one.bequests !== undefined) this.#withPersistentLocks.set(one.id ?? '', [session, one])
    this.#steps.push(this.#restore())
  }

  /** True while the calls of sessions must wait (K3). */
  get holdsCalls(): boolean {
    return this.#steps.length > 0
  }

  /** True once no client relies on a lease from the previous incarnation, and the orphans are restored. */
  get isOver(): boolean {
    return !this.waitsFullLease && this.awaited.size === 0 && !this.holdsCalls
  }

  /** Restores one lock or value block. Call this only in an active single-node view. */
  restoreNext(now: Instant): void {
    if (this.#steps[0]?.next(now).done === true) this.#steps.shift()
  }

  *#restore(): Steps {
    const { engine, record, reservations } = this.#node
    const { values = [], hasAllValues } = record.carried.values ?? {}
    if (hasAllValues === true) engine.expectAllValues()
    for (const value of values) {
      engine.restoreValue(value)
      yield
    }
    for (const { resource, value } of record.carried.tickets)
      if (value !== undefined) engine.restoreValue({ resource, value, writers: [] })
    const count = yield* this.#createOrphans([...record.carried.programs])
    record.observe('locks-restored', count + reservations.count)
  }

  /** Returns the number of orphans. */
  *#createOrphans(programs: Iterable<readonly [SessionNumber, SavedProgram]>): Steps<number> {
    const { engine, sessionManager } = this.#node
    let count = 0
    for (const [session, { program, locks }] of programs) {
      if (locks.length === 0) continue
      engine.handle({ kind: 'session-opened', session, label: 'before the restart' }, yield)
      if (program !== undefined) sessionManager.remember(session, program)
      for (const lock of locks)
        if (engine.restore(session, { ...lock, persistent: true }, yield)) count += 1
      engine.handle({ kind: 'session-closed', session }, yield)
    }
    return count
  }

  #orphanPersistentLocks(): void {
    const { routes, record } = this.#node
    const missing = new Map<SessionNumber, SavedProgram>()
    for (const [id, [session, one]] of this.#withPersistentLocks) {
      const carried = record.carried.programs.get(session)
      const isAway = carried !== undefined || this.awaited.has(id)
      if (!isAway || !routes.table.ofId(id).every(cannotReclaim)) continue
      missing.set(session, asOrphans(one))
      if (carried !== undefined) record.carried.programs.set(session, asOrphans(carried))
    }
    this.#withPersistentLocks.clear()
    if (missing.size > 0) this.#steps.push(this.#createOrphans(missing))
  }

  /** A session that has returned may unlock its persistent locks, so they leave the disk (K6). */
  onCall(session: SessionNumber, { kind }: SessionCall): void {
    if (this.#withPersistentLocks.size === 0 || TOUCH_NO_LOCK.includes(kind)) return
    const { routes, record } = this.#node
    const [restored] = this.#withPersistentLocks.get(routes.table.get(session)?.id ?? '') ?? []
    if (restored !== undefined) record.carried.dropProgram(restored)
  }

  /** Call this with each input. */
  watch(now: Instant): void {
    if (this.isOver) return
    this.#keptUntil ??= now + this.#keptMs // K2
    if (now < this.#keptUntil) return
    this.#awaitsFailover = now < this.#keptUntil + FAILOVER_MS_MAX && this.#mayReclaim() // K7
    if (this.#awaitsFailover) return
    this.#orphanPersistentLocks()
    this.waitsFullLease = false
    this.awaited.clear()
    // Only a single-node cluster can restore saved state. After a slow start, only the record has a view yet.
    const { record } = this.#node
    if (isAlone(record.view, this.#self)) return
    this.#steps = []
    record.carried.dropAll()
  }

  /** A route that polls is not awaited, even with its ledger: its poll waits for the end of this wait. */
  #mayReclaim(): boolean {
    const { table } = this.#node.routes
    return this.#withPersistentLocks
      .keys()
      .some((id) => this.awaited.has(id) && table.ofId(id).some((one) => !one.hasStartedPoll))
  }

  /** How much longer a lease from the previous incarnation may be valid. */
  leftMs(now: Instant): Millis {
    return this.isOver ? 0 : Math.max(0, Math.ceil((this.#keptUntil ?? now + this.#keptMs) - now))
  }

  deadline(): Instant | undefined {
    if (this.#keptUntil === undefined || !(this.waitsFullLease || this.awaited.size > 0))
      return undefined
    return this.#keptUntil + (this.#awaitsFailover ? FAILOVER_MS_MAX : 0)
  }
}

/** True if the client no longer relies on this route's lease, and has not sent its ledger over it (K7). */
function cannotReclaim({ hasStartedPoll, phase }: Route): boolean {
  return hasStartedPoll && phase !== 'reclaiming'
}

function asOrphans({ bequests = [], ...one }: SavedProgram): SavedProgram {
  return { ...one, locks: bequests }
}

/**
 * Upgrades format 1, whose sessions cannot be resumed: their persistent locks become orphans, and the node
 * waits out their leases.
 */
function inFormat2(saved: Saved): Saved {
  const { format, keptMs, sessions, isStale, at } = saved
  if (format !== undefined) return saved
  const orphans = isStale === true ? [] : sessions.map((one) => ({ ...one, locks: orphansOf(one) })) // K6
  const mayHaveLease = sessions.length === 0 || sessions.some(({ ticket }) => ticket !== undefined)
  return {
    keptMs,
    sessions: [],
    orphans,
    ...(at !== undefined && { at }),
    ...(!mayHaveLease && { ids: [] }),
  }
}

/** The locks that outlive their session as orphans, parents first. */
function orphansOf({ ticket, locks }: SavedProgram): readonly SavedLock[] {
  if (ticket === undefined) return locks
  const parents = new Set<number | undefined>()
  const staying = locks.toReversed().filter(({ lock, parent, persistent, orphan }) => {
    const stays = persistent === true || orphan === true || parents.has(lock)
    if (stays) parents.add(parent)
    return stays
  })
  return staying.toReversed()
}
