/** The start that stops saves the locks of its programs. `saved-record.ts` has the whole picture. */
import type { LockEngine } from '@holdfast/lock-engine'
import type { Instant, Millis } from '@holdfast/primitives'
import type { SessionNumber } from '../inputs.ts'
import type { KnownSession } from '../sessions.ts'
import { type SavedRecord, WRITE_TO_SAVE } from './saved-record.ts'

export class Saving {
  readonly #record: SavedRecord
  readonly #engine: LockEngine
  /** An instant of this start's clock plus this offset is the time of day. */
  #dayOffset: number | undefined
  #sessions: readonly SessionNumber[] = []
  /** `writing`: the lock layer must stand still (K1). `over`: the engine frees the locks, so no session may be trusted. */
  phase: 'before' | 'writing' | 'over' = 'before'

  constructor(record: SavedRecord, engine: LockEngine) {
    this.#record = record
    this.#engine = engine
  }

  onLeave(timeOfDay: number | undefined, now: Instant): void {
    if (timeOfDay !== undefined) this.#dayOffset = timeOfDay - now
  }

  /** Begins to save the locks of these sessions. Returns false when there is none to save. */
  begin(open: Iterable<KnownSession>, keptMs: Millis, now: Instant): boolean {
    const connected = [...open].filter(({ isEmbedded }) => !isEmbedded)
    const sessions = this.#engine.save(connected.map(({ session }) => session))
    if (sessions.size === 0) return false
    const at = this.#dayOffset === undefined ? {} : { at: Math.round(this.#dayOffset + now) }
    this.#sessions = [...sessions.keys()]
    this.phase = 'writing'
    this.#record.saved = { keptMs, sessions: [...sessions.values()], ...at }
    this.#record.store(WRITE_TO_SAVE)
    return true
  }

  /** Ends the wait for the disk. Returns the sessions whose locks the record has. */
  end(isStored: boolean): readonly SessionNumber[] {
    this.phase = 'over'
    if (isStored) this.#record.observe('locks-saved')
    return isStored ? this.#sessions : []
  }
}
