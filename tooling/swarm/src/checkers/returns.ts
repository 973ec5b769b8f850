/**
 * Knows whether a session has moved with an open lockspace, and has gone before its new node had opened it. That node
 * creates the lockspace for its next session, perhaps with other attributes. `limits.md` states the loss that may follow.
 */
import type { CallFact, EventFact } from '../base/facts.ts'
import { Records } from '../base/records.ts'
import type { Checker } from './checker.ts'

export class Returns implements Checker {
  readonly name = 'returns'
  isOneGivenUp = false
  /** The lockspaces that each session has opened again, and that have no answer. */
  readonly #opening = new Records<number, Set<string>>(() => new Set())

  onCall({ session, call }: CallFact): void {
    if (call.kind === 'open-space' && call.again === true) this.#opening.of(session).add(call.space)
    if (call.kind === 'leave-space')
      this.isOneGivenUp ||= this.#opening.get(session)?.has(call.space) === true
    if (call.kind === 'close') this.#onEnd(session)
  }

  onEvent({ session, event }: EventFact): void {
    if (event.kind === 'space') this.#opening.get(session)?.delete(event.space)
    // A node refuses the session whose attributes have lost. That must excuse nothing.
    if (event.kind === 'closed' && event.reason === 'refused') this.#opening.get(session)?.clear()
    if (event.kind === 'closed') this.#onEnd(session)
  }

  #onEnd(session: number): void {
    this.isOneGivenUp ||= (this.#opening.get(session)?.size ?? 0) > 0
  }
}
