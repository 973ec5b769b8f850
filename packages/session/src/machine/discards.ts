/**
 * A `leave-space` with `discard` makes the node free locks before the program can hear of that. So the session reports these
 * locks as lost as soon as the program makes that call. The locks stay in the ledger until the node reports their loss.
 */

import type { SessionOutput } from '../contract/inputs-outputs.ts'
import { LEFT, type Ledger } from '../ledger/ledger.ts'
import type { PlainCall } from '../model/messages.ts'

type Discard = Extract<PlainCall, { readonly kind: 'leave-space' }>

export class Discards {
  readonly #ledger: Ledger
  readonly #put: (output: SessionOutput) => void
  /** Some of them may have ended. */
  #calls: readonly Discard[] = []

  constructor(ledger: Ledger, put: (output: SessionOutput) => void) {
    this.#ledger = ledger
    this.#put = put
  }

  add(call: Discard): void {
    this.#calls = [...this.#pending, call]
    for (const lock of this.#ledger.locks.keys()) this.#tell(lock, call)
  }

  /** The grant of a lock may cross the call that discards it. */
  onCompleted(lock: number): void {
    if (this.#calls.length === 0) return
    this.#calls = this.#pending
    for (const call of this.#calls) this.#tell(lock, call)
  }

  get #pending(): readonly Discard[] {
    return this.#calls.filter(({ call }) => this.#ledger.calls.has(call))
  }

  #tell(lock: number, { call, space }: Discard): void {
    // The node does not discard a lock that the program has asked for after that call.
    if (lock > call) return
    const { state, listener } = this.#ledger.locks.get(lock) ?? {}
    if (state === 'held' && listener?.resource?.space === space)
      this.#put({ kind: 'lost', lock, end: LEFT, listener })
  }
}
