/**
 * The lockspaces that a session leaves whatever it is granted meanwhile. The program gets no lock there that it has asked for
 * before that: neither by a grant that crosses the call, nor by a request that has waited in the client.
 */
import type { CompletionEvent, LockCall, PlainCall } from '@holdfast/session'

export type Leave = Extract<PlainCall, { readonly kind: 'leave-space' }>

export class DiscardedSpaces {
  readonly #leaves = new Map<string, Leave & { isCrossed?: true }>()

  add(leave: Leave): void {
    this.#leaves.set(leave.space, { ...leave })
  }

  delete(space: string, call: number): void {
    if (this.#leaves.get(space)?.call === call) this.#leaves.delete(space)
  }

  /** True when a lock was withheld from the program since the last `add`. */
  isCrossed(space: string): boolean {
    return this.#leaves.get(space)?.isCrossed === true
  }

  /** Returns the end of a call on a discarded lock, and `undefined` for any other lock. */
  withhold({ kind, call, lock }: LockCall, space: string | undefined): CompletionEvent | undefined {
    if (this.#leaves.size === 0 || space === undefined) return undefined
    const leave = this.#leaves.get(space)
    // Locks and calls share one count.
    if (leave === undefined || lock > leave.call) return undefined
    // With `discard` the program has heard of the loss of each granted lock already.
    if (leave.force === 'discard' && kind === 'convert') return undefined
    leave.isCrossed = true
    return { kind: 'completion', call, lock, outcome: 'lost' }
  }
}
