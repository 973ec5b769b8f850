/**
 * Follows each `leave-space` that holds whatever the session is granted meanwhile: one with `discard`, or one that the
 * program has checked for all its sessions.
 *
 * Invariants:
 *
 * - A lock is reported as lost before the node frees it. `discard` frees locks at once, so another program could be
 *   granted one before this one received `lost`. So the losses are reported with the call. The ledger keeps the locks until the node confirms.
 * - A program machine delivers no grant that races with such a leave.
 */

import type { SessionOutput } from '../contract/inputs-outputs.ts'
import type { Asked } from '../contract/session-types.ts'
import { endedLost } from '../ledger/completions.ts'
import { LEFT, type Ledger } from '../ledger/ledger.ts'
import type { PlainCall } from '../model/messages.ts'

type Leave = Extract<PlainCall, { readonly kind: 'leave-space' }>

/** What the program gets in place of an output, and the call that the session has to make. */
interface Race {
  readonly instead: readonly SessionOutput[]
  readonly next: Asked
}

const TO_NL = { mode: 'NL', noQueue: false, queueFair: false, useValue: false } as const

export class Discards {
  readonly #ledger: Ledger
  readonly #put: (output: SessionOutput) => void
  /** Each with true once a grant has raced with it. */
  readonly #leaves = new Map<Leave, boolean>()

  constructor(ledger: Ledger, put: (output: SessionOutput) => void) {
    this.#ledger = ledger
    this.#put = put
  }

  add(leave: Leave): void {
    this.#leaves.set(leave, false)
    for (const lock of this.#ledger.locks.keys()) this.#reportLost(lock, leave)
  }

  /** A grant may race with the call that discards its lock. */
  onCompleted(lock: number): void {
    if (this.#leaves.size === 0) return
    for (const leave of this.#leaves.keys()) {
      if (this.#ledger.calls.has(leave.call)) this.#reportLost(lock, leave)
      else this.#leaves.delete(leave)
    }
  }

  /** `undefined` for an output that the program may get. */
  withhold(output: SessionOutput, numbers: { nextNumber(): number }): Race | undefined {
    if (this.#leaves.size === 0) return undefined
    if (output.kind === 'answered') {
      const leave = output.asked.call as Leave
      const isRepeated = this.#leaves.get(leave) === true && output.answer?.kind === 'refused'
      this.#leaves.delete(leave)
      if (!isRepeated) return undefined
      return {
        instead: [],
        next: { ...output.asked, call: { ...leave, call: numbers.nextNumber() } },
      }
    }
    if (output.kind !== 'completed' || output.completion.outcome !== 'granted') return undefined
    const {
      call: { kind, lock },
      listener,
    } = output.asked
    const leave = [...this.#leaves.keys()].find((one) =>
      covers(one, lock, listener?.resource?.space),
    )
    // With `discard`, each granted lock has already been reported as lost.
    if (leave === undefined || (leave.force === 'discard' && kind === 'convert')) return undefined
    this.#leaves.set(leave, true)
    // In NL the lock does not prevent leaving the lockspace, and its value stays valid.
    const call = { kind: 'convert', ...TO_NL, call: numbers.nextNumber(), lock } as const
    return { instead: [endedLost(output.asked)], next: { kind: 'call', call } }
  }

  #reportLost(lock: number, leave: Leave): void {
    const { state, listener } = this.#ledger.locks.get(lock) ?? {}
    if (
      leave.force === 'discard' &&
      state === 'held' &&
      covers(leave, lock, listener?.resource?.space)
    )
      this.#put({ kind: 'lost', lock, end: LEFT, listener })
  }
}

/** The node does not free a lock that the program has asked for later. Lock ids and call ids come from one counter. */
function covers(leave: Leave, lock: number, space: string | undefined): boolean {
  return space === leave.space && lock <= leave.call
}
