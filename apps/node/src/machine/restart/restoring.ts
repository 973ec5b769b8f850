/** The next start restores orphans and value blocks, and waits for the listed sessions. `saved-record.ts` has the whole picture. */
import { asStale, type LockEngine, type SavedLock } from '@holdfast/lock-engine'
import type { Instant, Millis } from '@holdfast/primitives'
import type { SessionNumber } from '../model/inputs.ts'
import type { NodeMachineOptions } from '../model/options.ts'
import type { Route } from '../routes/route-table.ts'
import type { Routes } from '../routes/routes.ts'
import type { SessionDesk } from '../sessions/session-desk.ts'
import { type Saved, type SavedProgram, type SavedRecord, UNKNOWN } from './saved-record.ts'

/** The numbers of the sessions of restored orphans begin here, far above those that a start gives out in its first seconds. */
const FIRST_RESTORED: SessionNumber = 1_000_000_000

/** A `markedAt` that is more than this later than the save in the record belongs to another save. */
const MARK_LAG_MS: Millis = 5_000

/** The parts of the node that a restart uses. */
export interface RestartParts {
  readonly engine: LockEngine
  readonly record: SavedRecord
  readonly desk: SessionDesk
  readonly routes: Routes
  /** How long the next start waits for the listed sessions. 0 when this start lists none. */
  readonly keptMs: Millis
  /** True when no other node is a member or a voter. */
  isAlone(): boolean
  /** True while the node has its lease, and does not leave. */
  stays(): boolean
}

/** Each step gets the time. */
type Steps<Result = void> = Generator<void, Result, Instant>

export class Restoring {
  /** The sessions that may still trust the last start. */
  readonly awaited: Set<string>
  readonly #node: RestartParts
  readonly #keptMs: Millis
  /** True when the record does not say whom the last start has promised. */
  waitsWhole: boolean
  /** What is left to restore, in this order. */
  #steps: Steps<unknown>[] = []
  /** The listed sessions that have persistent locks. */
  #testators: readonly SavedProgram[] = []
  #nextSession: SessionNumber = FIRST_RESTORED
  #keptUntil: Instant | undefined

  constructor(node: RestartParts, { markedAt, timeOfDay }: NodeMachineOptions) {
    const own = node.record.saved
    const isOfOther = markedAt !== undefined && markedAt - (own?.at ?? -Infinity) > MARK_LAG_MS
    const saved = isOfOther ? UNKNOWN : own && inFormat2(own)
    this.#node = node
    this.#keptMs = saved?.keptMs ?? 0
    this.awaited = new Set(saved?.ids)
    this.waitsWhole = saved !== undefined && saved.ids === undefined
    if (saved === undefined) return
    const ageMs = timeOfDay === undefined || saved.at === undefined ? 0 : timeOfDay - saved.at
    const { orphans = [] } = saved
    const isStale = Math.abs(ageMs) > saved.keptMs // K5
    const kept = isStale ? orphans.map(withStaleLocks) : orphans
    this.#testators = kept.filter(({ bequests }) => bequests !== undefined)
    this.#steps.push(this.#restore(kept, isStale ? {} : saved))
    node.record.carryOn(saved)
  }

  /** True while the calls of sessions must wait (K3). */
  get holdsCalls(): boolean {
    return this.#steps.length > 0
  }

  /** True when no client can trust the last start any more, and the orphans are back. */
  get isOver(): boolean {
    return !this.waitsWhole && this.awaited.size === 0 && !this.holdsCalls
  }

  /** Restores one lock or value. Call this only in an active view without others. */
  restoreNext(now: Instant): void {
    if (this.#steps[0]?.next(now).done === true) this.#steps.shift()
  }

  *#restore(
    orphans: readonly SavedProgram[],
    { values = [], hasAllValues }: Pick<Saved, 'values' | 'hasAllValues'>,
  ): Steps {
    const { engine, record } = this.#node
    if (hasAllValues === true) engine.expectAllValues()
    for (const value of values) {
      engine.restoreValue(value)
      yield
    }
    record.observe('locks-restored', yield* this.#leaveOrphans(orphans))
  }

  /** Returns the number of orphans. */
  *#leaveOrphans(programs: readonly SavedProgram[]): Steps<number> {
    const { engine, desk } = this.#node
    let count = 0
    for (const { program, locks } of programs) {
      if (locks.length === 0) continue
      const session = this.#nextSession++
      engine.handle({ kind: 'session-opened', session, label: 'before the restart' }, yield)
      if (program !== undefined) desk.remember(session, program)
      for (const lock of locks)
        if (engine.restore(session, { ...lock, persistent: true }, yield)) count += 1
      engine.handle({ kind: 'session-closed', session }, yield)
    }
    return count
  }

  #bequeath(): void {
    const { table } = this.#node.routes
    const missing = this.#testators
      .filter(({ id = '' }) => this.awaited.has(id) && table.ofId(id).every(bringsNothing))
      .map((one) => ({ ...one, locks: one.bequests ?? [] }))
    this.#testators = []
    if (missing.length > 0) this.#steps.push(this.#leaveOrphans(missing))
  }

  /** Call this with each input. */
  watch(now: Instant): void {
    if (this.isOver) return
    this.#keptUntil ??= now + this.#keptMs // K2
    if (now < this.#keptUntil) return
    this.#bequeath()
    this.waitsWhole = false
    this.awaited.clear()
    // A node that is not alone cannot restore anything.
    if (!this.#node.isAlone()) this.#steps = []
  }

  /** How long a client may still trust the last start. */
  leftMs(now: Instant): Millis {
    return this.isOver ? 0 : Math.ceil((this.#keptUntil ?? now + this.#keptMs) - now)
  }

  deadline(): Instant | undefined {
    return this.waitsWhole || this.awaited.size > 0 ? this.#keptUntil : undefined
  }
}

/** True when the client trusts the route no more, and has not sent its ledger there (K7). */
function bringsNothing({ hasCalledRoll, phase }: Route): boolean {
  return hasCalledRoll && phase !== 'reclaiming'
}

function withStaleLocks({ locks, bequests, ...whose }: SavedProgram): SavedProgram {
  return {
    ...whose,
    locks: locks.map(asStale),
    ...(bequests && { bequests: bequests.map(asStale) }),
  }
}

/** No client continues a session of format 1. Its persistent locks become orphans, and the node waits out the promise. */
function inFormat2(saved: Saved): Saved {
  const { format, keptMs, sessions, isStale, at } = saved
  if (format !== undefined) return saved
  const orphans = isStale === true ? [] : sessions.map((one) => ({ ...one, locks: orphansOf(one) })) // K6
  const mayBeTrusted = sessions.length === 0 || sessions.some(({ ticket }) => ticket !== undefined)
  return {
    keptMs,
    sessions: [],
    orphans,
    ...(at !== undefined && { at }),
    ...(!mayBeTrusted && { ids: [] }),
  }
}

/** The locks that the end of a session leaves. Parents come first. */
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
