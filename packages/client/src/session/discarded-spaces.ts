/**
 * Tracks lockspaces that a session is leaving regardless of what it is granted meanwhile. The program never
 * gets a lock there that it requested before the leave: neither from a grant that races with it, nor from a
 * request still queued in the client.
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

  /** Returns a `lost` completion for a call on a discarded lock, and `undefined` for any other lock. */
  withhold({ kind, call, lock }: LockCall, space: string | undefined): CompletionEvent | undefined {
    if (this.#leaves.size === 0 || space === undefined) return undefined
    const leave = this.#leaves.get(space)
    // Lock ids and call ids come from one counter.
    if (leave === undefined || lock > leave.call) return undefined
    // With `discard`, each granted lock has already been reported as lost.
    if (leave.force === 'discard' && kind === 'convert') return undefined
    leave.isCrossed = true
    return { kind: 'completion', call, lock, outcome: 'lost' }
  }
}
