/**
 * The fast path of a node. An ordinary turn ends with a visit to every component: for its work, its packets and its
 * deadline. That costs more than an uncontended lock. A *short turn* is one call and its response, and visits nothing.
 * It omits no work while these hold:
 *
 * - Q1: The call is a request or an unlock of a compact lock, or a ping that extends a running lease. These affect no other
 *   session, and start no timer. Only the retirement of an idle name, and the early proposal of new fencing tokens,
 *   wait for the next ordinary turn.
 * - Q2: The node's lease is valid (N1), and the deadline of the last ordinary turn has not come. So no work is due.
 * - Q3: The node took calls without a backlog after that turn, and has had no other input since. The session is not
 *   failing over. So the call overtakes no earlier call or event, no reclaim, and no step of recovery.
 *
 * By Q1 no short turn changes what Q2 and Q3 depend on. So one check serves the calls of a session at one instant, such as
 * those of a frame.
 */
import type { Instant } from '@holdfast/primitives'
import type { SessionCall, SessionEvent } from '@holdfast/session'
import type { SessionNumber } from './model/inputs.ts'
import type { NodeParts } from './node-parts.ts'
import type { OpenSession } from './sessions/sessions.ts'

export class ShortTurns {
  /** How many lock calls took a short turn. */
  count = 0
  /** The node's deadline, or `undefined` during an ordinary turn. */
  deadline: Instant | undefined
  readonly #parts: NodeParts
  #isServing: boolean | undefined
  /** The session for which Q2 and Q3 held at `#checkedAt`. */
  #checked: OpenSession | undefined
  #checkedAt: Instant = 0

  constructor(parts: NodeParts) {
    this.#parts = parts
  }

  /** Returns the response, or `undefined` if the call needs an ordinary turn. */
  answer(session: SessionNumber, call: SessionCall, now: Instant): SessionEvent | undefined {
    const isChecked = this.#checked?.session === session && now === this.#checkedAt
    const open = isChecked ? this.#checked : this.#check(session, now)
    const event = open && this.#parts.sessionManager.answerNow(open, call, now)
    if (event === undefined) this.cancel()
    else if (call.kind !== 'ping') this.count += 1
    return event
  }

  #check(session: SessionNumber, now: Instant): OpenSession | undefined {
    const { membership, sessionManager } = this.#parts
    if (now >= (this.deadline ?? now) || !membership.mayContinue(now)) return undefined // Q2
    this.#isServing ??= this.#parts.takesCalls && sessionManager.isServing(now) // Q3
    this.#checked = this.#isServing ? sessionManager.heardWhileServing(session, now) : undefined
    this.#checkedAt = now
    return this.#checked
  }

  /** Begins an ordinary turn. */
  cancel(): void {
    this.deadline = undefined
    this.#checked = undefined
  }

  onOrdinaryTurn(deadline: Instant | undefined): void {
    this.deadline = deadline
    this.#isServing = undefined
  }
}
