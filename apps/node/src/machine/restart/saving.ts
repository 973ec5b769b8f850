/**
 * Saves sessions, orphans and value blocks during the graceful shutdown of a single-node cluster. See
 * `saved-record.ts` for the design.
 *
 * Invariant (K1, K6): locks do not change once the snapshot is taken, and clients are granted `keptMs` only
 * after it is durable. Otherwise an orphan purged during the write would reappear after the restart, or a
 * client would keep a lock that the next incarnation does not wait for.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import { defined } from '@holdfast/primitives/internal'
import type { NodeInput, SessionNumber } from '../model/inputs.ts'
import type { SavedProgram } from './carried-state.ts'
import type { RestartParts, Restoring } from './restoring.ts'
import { WRITE_TO_SAVE } from './saved-record.ts'
import type { SavedSessions } from './saved-sessions.ts'

export class Saving {
  readonly #node: RestartParts
  readonly #restoring: Restoring
  readonly #list: SavedSessions
  /** How long the next incarnation waits for the sessions. 0 if this one saves nothing. */
  #keptMs: Millis
  #sessions: readonly SessionNumber[] = []
  #locks = 0
  /**
   * `writing`: the lock layer must pause (K6). `over`: the engine is freeing the locks, so no further lease
   * may be granted.
   */
  phase: 'before' | 'writing' | 'over' = 'before'

  constructor(node: RestartParts, restoring: Restoring, list: SavedSessions) {
    this.#node = node
    this.#restoring = restoring
    this.#list = list
    this.#keptMs = node.keptMs
  }

  get isPossible(): boolean {
    return this.#keptMs > 0
  }

  onLeave({ permanent, timeOfDay }: Extract<NodeInput, { kind: 'leave' }>, now: Instant): void {
    if (permanent === true && this.phase === 'before') this.#keptMs = 0
    this.#node.record.noteTime(timeOfDay, now)
  }

  /** Begins the write. Ends the sessions at once when there is nothing to save. Call this only in a recovered view. */
  begin(now: Instant): void {
    const { engine, sessionManager, routes, record } = this.#node
    const listed = [...routes.table.all()].filter(({ session, phase, isGivenUp }) => {
      const { held, waiting } = engine.countsOf(session)
      return !isGivenUp && (phase !== 'serving' || held + waiting > 0)
    })
    const sessions = listed.map(({ session }) => session)
    const programs = [...engine.save(sessions, { withOrphans: true })]
    const orphans = programs.map(([session, { locks, bequests }]) =>
      defined<SavedProgram>({
        locks,
        bequests,
        id: bequests && routes.table.get(session)?.id,
        program: sessionManager.programOf(session),
      }),
    )
    if (listed.length + orphans.length === 0) {
      this.#list.clear()
      sessionManager.lifetimes.closeForRestart([], 0, now)
      return
    }
    const ids = [...new Set([...listed.map(({ id }) => id), ...this.#restoring.awaited])]
    const saved = { keptMs: this.#keptMs, ids, orphans, ...engine.saveValues(sessions) }
    this.#sessions = sessions
    this.#locks = [
      ...sessions.map((one) => engine.countsOf(one).held),
      ...orphans.map(({ locks }) => locks.length),
    ].reduce((a, b) => a + b, 0)
    this.phase = 'writing'
    this.#list.freeze()
    record.carried.clear()
    record.save(saved, WRITE_TO_SAVE, now)
  }

  /**
   * Called when the write completes. Closes the sessions, granting a lease of `keptMs` to those that were
   * saved.
   */
  end(isStored: boolean, now: Instant): void {
    if (this.phase !== 'writing') return
    this.phase = 'over'
    const { sessionManager, record } = this.#node
    if (isStored) record.observe('locks-saved', this.#locks)
    sessionManager.lifetimes.closeForRestart(isStored ? this.#sessions : [], this.#keptMs, now)
  }
}
