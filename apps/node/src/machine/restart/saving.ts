/** The start that stops saves the locks of its programs. `saved-record.ts` has the whole picture. */
import type { Instant, Millis } from '@holdfast/primitives'
import type { NodeInput, SessionNumber } from '../inputs.ts'
import type { LockWriter } from './lock-writer.ts'
import type { RestartParts, Restoring } from './restoring.ts'
import { WRITE_TO_SAVE } from './saved-record.ts'
import type { SavingAhead } from './saving-ahead.ts'

export class Saving {
  readonly #node: RestartParts
  readonly #restoring: Restoring
  readonly #ahead: SavingAhead
  readonly #writer: LockWriter
  /** How long the next start keeps the locks. 0 when this start saves none. */
  #keptMs: Millis
  #sessions: readonly SessionNumber[] = []
  /** `writing`: the lock layer must stand still (K1). `over`: the engine frees the locks, so no session may be trusted. */
  phase: 'before' | 'writing' | 'over' = 'before'

  constructor(node: RestartParts, restoring: Restoring, ahead: SavingAhead, writer: LockWriter) {
    this.#node = node
    this.#restoring = restoring
    this.#ahead = ahead
    this.#writer = writer
    this.#keptMs = node.keptMs
  }

  /** False while the engine lacks locks of the last start (K7). */
  get isPossible(): boolean {
    return this.#keptMs > 0 && !this.#restoring.holdsCalls
  }

  onLeave({ permanent, timeOfDay }: Extract<NodeInput, { kind: 'leave' }>, now: Instant): void {
    if (permanent === true && this.phase === 'before') this.#keptMs = 0
    this.#writer.noteTime(timeOfDay, now)
  }

  /** Begins to write the locks to the disk. Ends the sessions at once when there is nothing to save. */
  begin(now: Instant): void {
    const { engine, desk } = this.#node
    const { awaited, keptUntil = now } = this.#restoring
    const connected = [...desk.openSessions()].filter(({ isEmbedded }) => !isEmbedded)
    const promised = [...awaited, ...this.#ahead.promised]
    const all = new Set([...promised, ...connected.map(({ session }) => session)])
    const saved = engine.save(all, { withOrphans: true })
    const isWhole = (session: SessionNumber): boolean => saved.get(session)?.ticket !== undefined
    if (saved.size === 0 || !promised.every(isWhole)) {
      desk.closeAlone([], 0, now) // K7
      return
    }
    this.#sessions = [...saved.keys()].filter(isWhole)
    this.phase = 'writing'
    this.#restoring.end()
    this.#ahead.end()
    const keptMs = Math.max(this.#keptMs, Math.ceil(keptUntil - now)) // K7
    this.#writer.write(WRITE_TO_SAVE, saved, { keptMs }, now)
  }

  /** The disk has answered. Ends the sessions, with a promise for those that the record has. */
  end(isStored: boolean, now: Instant): void {
    if (this.phase !== 'writing') return
    this.phase = 'over'
    const { desk, record } = this.#node
    if (!isStored) {
      desk.closeAlone([], 0, now)
      return
    }
    record.observe('locks-saved')
    // The next start waits for these programs, so this one need not.
    for (const session of this.#restoring.awaited) desk.keep(session, now)
    desk.closeAlone(this.#sessions, this.#keptMs, now)
  }
}
