/**
 * The fast path of a node. An ordinary turn ends with a visit to every component: for its work, its packets and its
 * deadline. That costs more than an uncontended lock. A *short turn* only hands out the responses.
 *
 * Its calls pass the same checks as all others (lease, recovery, route, backlog, quota), in the same order. So a short
 * turn can only omit work, and there is none to omit while these hold:
 *
 * - T1: Each input of the turn was a call that the engine completed on a lone lock. Such a call sends no message and starts
 *   no timer. Any other call may, and its timeout would be missed.
 * - T2: The deadline of the last ordinary turn has not come. So no component has work left, and the node's lease has not
 *   ended. That deadline stays in force; only the retirement of an idle name may come later for it.
 * - T3: The engine's only outputs are the responses. It may also ask for new fencing tokens.
 */
import type { Instant } from '@holdfast/primitives'
import type { LockLayer } from './lock-layer.ts'

export class ShortTurns {
  /** How many turns were short. */
  count = 0
  /** The node's deadline, or `undefined` once this turn cannot be short. */
  deadline: Instant | undefined
  readonly #locks: LockLayer
  #loneCalls = 0

  constructor(locks: LockLayer) {
    this.#locks = locks
  }

  /** Call this after each session call. Returns true if the turn can still be short. */
  admitsCall(now: Instant): boolean {
    this.#loneCalls += 1
    if (this.#loneCalls !== this.#locks.engine.loneCalls) this.cancel() // T1
    if (now >= (this.deadline ?? now)) this.cancel() // T2
    return this.deadline !== undefined
  }

  /** Makes this turn an ordinary one. */
  cancel(): void {
    this.deadline = undefined
  }

  onOrdinaryTurn(deadline: Instant | undefined): void {
    this.deadline = deadline
    this.#loneCalls = this.#locks.engine.loneCalls
  }

  /** Returns false if the turn must end in the ordinary way. */
  end(now: Instant): boolean {
    if (this.deadline === undefined || !this.#locks.routeEngineOutputs(now)) return false // T3
    this.count += 1
    return true
  }
}
