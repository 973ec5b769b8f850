/** Puts the locks of sessions into the record, for `saving.ts` and `saving-ahead.ts`. */
import type { SavedSession } from '@holdfast/lock-engine'
import { defined, type Instant } from '@holdfast/primitives'
import type { SessionNumber } from '../inputs.ts'
import type { RestartParts } from './restoring.ts'
import type { Saved, SavedProgram } from './saved-record.ts'

export class LockWriter {
  readonly #node: RestartParts
  /** An instant of this start's clock plus this offset is the time of day. */
  #dayOffset: number | undefined

  constructor(node: RestartParts) {
    this.#node = node
  }

  noteTime(timeOfDay: number | undefined, now: Instant): void {
    if (timeOfDay !== undefined) this.#dayOffset = timeOfDay - now
  }

  /** Begins the write with this number. */
  write(
    number: number,
    locks: Iterable<readonly [SessionNumber, SavedSession]>,
    terms: Pick<Saved, 'keptMs' | 'isStale'>,
    now: Instant,
  ): void {
    const { desk, record } = this.#node
    const sessions = [...locks].map(([session, own]) =>
      defined<SavedProgram>({ ...own, program: desk.programOf(session) }),
    )
    const at = this.#dayOffset === undefined ? undefined : Math.round(this.#dayOffset + now)
    record.save(defined<Saved>({ ...terms, sessions, at }), number)
  }
}
