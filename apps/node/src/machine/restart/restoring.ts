/** The next start keeps the saved locks for their programs. `saved-record.ts` has the whole picture. */
import { asStale, type LockEngine } from '@holdfast/lock-engine'
import { type Instant, isSameSecret, type Millis } from '@holdfast/primitives'
import type { SessionCall } from '@holdfast/session'
import type { SessionNumber } from '../inputs.ts'
import type { NodeMachineOptions } from '../options.ts'
import type { SessionDesk } from '../sessions/session-desk.ts'
import { type Saved, type SavedProgram, type SavedRecord, UNKNOWN } from './saved-record.ts'

/** The numbers of restored sessions begin here, far above those that a start gives out in its first seconds. */
const FIRST_RESTORED: SessionNumber = 1_000_000_000
/** A `markedAt` that is more than this later than the save in the record belongs to another save. */
const MARK_LAG_MS: Millis = 5_000

/** The parts of the node that a restart uses. */
export interface RestartParts {
  readonly self: string
  readonly engine: LockEngine
  readonly record: SavedRecord
  readonly desk: SessionDesk
  /** How long the next start keeps the locks. 0 when this start saves none. */
  readonly keptMs: Millis
}

/** Each step gets the time. The result is false when a lock cannot be restored. */
type Steps = Generator<void, boolean, Instant>

export class Restoring {
  readonly #node: RestartParts
  #saved: Saved | undefined
  /** The steps that are left. `stuck`: some lock cannot be restored, so all calls wait. */
  #steps: Steps | 'stuck' | undefined
  /** The restored sessions that may still hold locks. */
  readonly #restored = new Set<SessionNumber>()
  /** The ticket of each saved session. A session that only waits may be continued after the record has forgotten it. */
  readonly #tickets = new Map<SessionNumber, string>()
  keptUntil: Instant | undefined

  constructor(node: RestartParts, { markedAt, timeOfDay }: NodeMachineOptions) {
    this.#node = node
    const own = node.record.saved
    const isOfOther = markedAt !== undefined && markedAt - (own?.at ?? -Infinity) > MARK_LAG_MS
    const saved = isOfOther ? UNKNOWN : own
    if (saved === undefined) return
    const ageMs = timeOfDay === undefined || saved.at === undefined ? 0 : timeOfDay - saved.at
    const isStale = saved.isStale === true || Math.abs(ageMs) > saved.keptMs // K5
    const kept = saved.isStale === true ? saved.sessions.map(withoutOrphans) : saved.sessions // K6
    this.#saved = saved
    for (const [at, { ticket }] of kept.entries()) {
      if (ticket !== undefined) this.#tickets.set(FIRST_RESTORED + at, ticket)
    }
    this.#steps = kept.length === 0 ? 'stuck' : this.#restore(isStale ? kept.map(stale) : kept)
    node.record.carryOn(saved)
  }

  /** True while the calls of sessions must wait (K3). */
  get holdsCalls(): boolean {
    return this.#steps !== undefined
  }

  /** True when the record has no locks of the last start. */
  get isOver(): boolean {
    return this.#saved === undefined
  }

  /** The restored sessions whose programs have not come back. */
  get awaited(): readonly SessionNumber[] {
    return [...this.#tickets.keys()].filter((session) => this.#node.engine.holds(session))
  }

  /** Restores one lock. Returns false when there is nothing to do. Call this only in a recovered view without others. */
  restoreNext(now: Instant): boolean {
    if (typeof this.#steps !== 'object') return false
    const step = this.#steps.next(now)
    if (step.done === true) this.#steps = step.value ? undefined : 'stuck'
    return true
  }

  /** The granted locks come first, so that no waiting request takes one of them. */
  *#restore(sessions: readonly SavedProgram[]): Steps {
    for (const [at, saved] of sessions.entries()) {
      if (!(yield* this.#restoreSession(FIRST_RESTORED + at, saved))) return false
    }
    const requests = sessions.flatMap(({ waiting = [] }, at) =>
      waiting.map((request) => ({ session: FIRST_RESTORED + at, request })),
    )
    for (const { session, request } of requests.sort((a, b) => a.request.order - b.request.order)) {
      this.#node.engine.restore(session, request, yield)
    }
    this.#node.record.observe('locks-restored')
    return true
  }

  *#restoreSession(session: SessionNumber, saved: SavedProgram): Steps {
    const { engine, desk } = this.#node
    const { ticket, program, locks, spaces = [] } = saved
    const now = yield
    engine.handle({ kind: 'session-opened', session, label: 'before the restart' }, now)
    engine.handle({ kind: 'session-ticket', session, ticket }, now)
    if (program !== undefined) desk.remember(session, program)
    if (ticket !== undefined) {
      desk.keep(session, this.#keptUntil(now))
      this.#restored.add(session)
    }
    for (const space of spaces) {
      engine.handle(
        { kind: 'call', session, call: { kind: 'open-space', call: 0, ...space } },
        yield,
      )
    }
    for (const lock of locks) {
      const terms = ticket === undefined ? { ...lock, persistent: true } : lock
      if (!engine.restore(session, terms, yield)) return false
    }
    if (ticket === undefined) engine.handle({ kind: 'session-closed', session }, yield)
    return true
  }

  /** A restored session has a new number, which its program does not know. The node finds that number by the ticket. */
  translate(call: SessionCall): SessionCall {
    if (call.kind !== 'continue') return call
    const { self, engine } = this.#node
    for (const [session, ticket] of this.#tickets) {
      if (isSameSecret(ticket, call.ticket)) return { ...call, session: `${self}/${session}` }
      if (!this.holdsCalls && !engine.knows(session)) this.#tickets.delete(session)
    }
    return call
  }

  /** Call this with each input. Forgets the saved locks when no program can trust them any more. */
  watch(now: Instant): void {
    if (this.#saved === undefined) return
    if (now < this.#keptUntil(now) && this.#isAwaited) return
    this.end()
    this.#node.record.forget()
  }

  #keptUntil(now: Instant): Instant {
    this.keptUntil ??= now + (this.#saved ?? UNKNOWN).keptMs // K2
    return this.keptUntil
  }

  /** The record has the saved locks no more, or has them anew. */
  end(): void {
    this.#saved = undefined
    this.#steps = undefined
    this.keptUntil = undefined
  }

  get #isAwaited(): boolean {
    if (this.holdsCalls) return true
    for (const session of this.#restored) {
      if (this.#node.engine.holds(session)) return true
      this.#restored.delete(session)
    }
    return false
  }
}

/** A stale session keeps no places in queues, because its program may have been granted its requests since. */
function stale(saved: SavedProgram): SavedProgram {
  return { ...saved, locks: saved.locks.map(asStale), waiting: [] }
}

function withoutOrphans(saved: SavedProgram): SavedProgram {
  const locks = saved.ticket === undefined ? [] : saved.locks
  return { ...saved, locks: locks.map((lock) => ({ ...lock, persistent: false })) }
}
