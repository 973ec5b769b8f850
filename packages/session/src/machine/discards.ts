/**
 * Follows each `leave-space` with `discard`.
 *
 * Invariant: a lock is reported as lost before the node frees it. `discard` frees locks at once, so another program could
 * be granted one before this one received `lost`. So the losses are reported with the call, and a grant that races with it
 * is withheld. The ledger keeps the locks until the node confirms.
 */

import type { SessionOutput } from '../contract/inputs-outputs.ts'
import { endedLost } from '../ledger/completions.ts'
import { LEFT, type Ledger } from '../ledger/ledger.ts'
import type { PlainCall } from '../model/messages.ts'
import type { RoutedOutput } from './machine-interface.ts'

export type Leave = Extract<PlainCall, { readonly kind: 'leave-space' }>

export class Discards {
  readonly #ledger: Ledger
  readonly #put: (output: SessionOutput) => void
  readonly #leaves = new Set<Leave>()

  constructor(ledger: Ledger, put: (output: SessionOutput) => void) {
    this.#ledger = ledger
    this.#put = put
  }

  add(leave: Leave): void {
    this.#leaves.add(leave)
    for (const lock of this.#ledger.locks.keys()) this.#reportLost(lock, leave)
  }

  /** The output as the program gets it. */
  filter(output: RoutedOutput): RoutedOutput {
    if (this.#leaves.size === 0) return output
    if (output.kind === 'answered') this.#leaves.delete(output.asked.call as Leave)
    if (output.kind !== 'completed' || output.completion.outcome !== 'granted') return output
    const { call, listener } = output.asked
    // The lock of a conversion has been reported as lost.
    const isLeft = (leave: Leave): boolean => covers(leave, call.lock, listener?.resource?.space)
    return call.kind !== 'convert' && this.#leaves.values().some(isLeft)
      ? endedLost(output.asked)
      : output
  }

  #reportLost(lock: number, leave: Leave): void {
    const { state, listener } = this.#ledger.locks.get(lock) ?? {}
    if (state === 'held' && covers(leave, lock, listener?.resource?.space))
      this.#put({ kind: 'lost', lock, end: LEFT, listener })
  }
}

/** The node does not free a lock that the program has asked for later. Lock ids and call ids come from one counter. */
function covers(leave: Leave, lock: number, space: string | undefined): boolean {
  return space === leave.space && lock <= leave.call
}
