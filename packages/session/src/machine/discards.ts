/**
 * Invariant: a lock is reported as lost before the node frees it. A `leave-space` with `discard` frees locks
 * at once, so another program could be granted one before this program received the node's `lost`. The
 * session therefore reports the losses as soon as that call is made. The locks stay in the ledger until the
 * node confirms.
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
    for (const lock of this.#ledger.locks.keys()) this.#reportLost(lock, call)
  }

  /** A grant may race with the call that discards its lock. */
  onCompleted(lock: number): void {
    if (this.#calls.length === 0) return
    this.#calls = this.#pending
    for (const call of this.#calls) this.#reportLost(lock, call)
  }

  get #pending(): readonly Discard[] {
    return this.#calls.filter(({ call }) => this.#ledger.calls.has(call))
  }

  #reportLost(lock: number, { call, space }: Discard): void {
    // The node does not discard a lock that the program has asked for after that call.
    if (lock > call) return
    const { state, listener } = this.#ledger.locks.get(lock) ?? {}
    if (state === 'held' && listener?.resource?.space === space)
      this.#put({ kind: 'lost', lock, end: LEFT, listener })
  }
}
