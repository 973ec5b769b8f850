/** The next start keeps the saved locks for their programs. `saved-record.ts` has the whole picture. */
import { asStale, type LockEngine } from '@holdfast/lock-engine'
import { type Instant, isSameSecret, type Millis } from '@holdfast/primitives'
import type { SessionCall } from '@holdfast/session'
import type { SessionNumber } from '../inputs.ts'
import type { NodeMachineOptions } from '../options.ts'
import { type Saved, type SavedRecord, UNKNOWN, WRITE_TO_FORGET } from './saved-record.ts'

/** The numbers of restored sessions begin here, far above those that a start gives out in its first seconds. */
const FIRST_RESTORED: SessionNumber = 1_000_000_000
/** A mark that is so much younger than the saved locks belongs to another save. */
const MARK_LAG_MS: Millis = 5_000

/** The parts of the node that the next start uses. */
export interface RestoringContext {
  readonly self: string
  readonly engine: LockEngine
  readonly record: SavedRecord
  /** The engine has the locks of a session that has ended. They stay until `until`, or until its heir has them. */
  keep(session: SessionNumber, until: Instant): void
}

export class Restoring {
  readonly #node: RestoringContext
  #saved: Saved | undefined
  /** The steps that are left. `stuck`: some lock cannot be restored, so all calls wait. */
  #steps: Generator<void, boolean, Instant> | 'stuck' | undefined
  readonly #restored = new Set<SessionNumber>()
  keptUntil: Instant | undefined

  constructor(node: RestoringContext, { markedAt, timeOfDay }: NodeMachineOptions) {
    this.#node = node
    const own = node.record.saved
    const isOfOther = markedAt !== undefined && markedAt - (own?.at ?? -Infinity) > MARK_LAG_MS
    const saved = isOfOther ? UNKNOWN : own
    if (saved === undefined) return
    const ageMs = timeOfDay === undefined || saved.at === undefined ? 0 : timeOfDay - saved.at
    const isStale = saved.isStale === true || Math.abs(ageMs) > saved.keptMs // K5
    this.#saved = saved
    this.#steps = saved.sessions.length === 0 ? 'stuck' : this.#restore({ ...saved, isStale })
    node.record.saved = { ...saved, isStale: true }
  }

  /** True while the calls of sessions must wait (K3). */
  get holdsCalls(): boolean {
    return this.#steps !== undefined
  }

  /** Restores one lock. Returns false when there is nothing to do. Call this only in a recovered view without others. */
  restoreNext(now: Instant): boolean {
    if (typeof this.#steps !== 'object') return false
    const step = this.#steps.next(now)
    if (step.done === true) this.#steps = step.value ? undefined : 'stuck'
    return true
  }

  *#restore(saved: Saved): Generator<void, boolean, Instant> {
    const { engine, record, keep } = this.#node
    for (const [at, { ticket, locks }] of saved.sessions.entries()) {
      const session = FIRST_RESTORED + at
      const now = yield
      engine.handle({ kind: 'session-opened', session, label: 'before the restart' }, now)
      engine.handle({ kind: 'session-ticket', session, ticket }, now)
      keep(session, this.keptUntil ?? now + saved.keptMs)
      this.#restored.add(session)
      for (const lock of locks) {
        const later = yield
        if (!engine.restore(session, saved.isStale ? asStale(lock) : lock, later)) return false
      }
    }
    record.observe('locks-restored')
    return true
  }

  /** A restored session has a new number, which its program does not know. The node finds that number by the ticket. */
  translate(call: SessionCall): SessionCall {
    if (call.kind !== 'continue' || this.#saved === undefined) return call
    const at = this.#saved.sessions.findIndex(({ ticket }) => isSameSecret(ticket, call.ticket))
    return at === -1 ? call : { ...call, session: `${this.#node.self}/${FIRST_RESTORED + at}` }
  }

  /** Call this with each input. Forgets the saved locks when no program can trust them any more. */
  watch(now: Instant): void {
    if (this.#saved === undefined) return
    this.keptUntil ??= now + this.#saved.keptMs // K2
    if (now < this.keptUntil && this.#isAwaited) return
    this.#saved = undefined
    this.#steps = undefined
    this.keptUntil = undefined
    this.#node.record.saved = undefined
    this.#node.record.store(WRITE_TO_FORGET)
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
