/**
 * Stands between the session and its nodes. A node keeps the locks for as long as it has promised, unless the session says one
 * of three things. The gate holds each back while the program's deadline may still rest on that promise:
 *
 *     give-up   frees a revoked lock           waits until the program trusts no lost lock
 *     close     frees all locks                the same
 *     confirm   ends the last node's promise   the same, and until the next node's promise covers the deadline
 *
 * To a node that is only a slow network. Later calls keep their order, but pings pass, so that the session lives on.
 */
import type { Instant } from '@holdfast/primitives'
import type { Loan } from './loan.ts'
import type { PortOrder } from './words.ts'

export class Gate<Port> {
  readonly #loan: Loan
  readonly #pass: (order: PortOrder<Port>) => void
  readonly #held = new Map<Port, PortOrder<Port>[]>()

  constructor(loan: Loan, pass: (order: PortOrder<Port>) => void) {
    this.#loan = loan
    this.#pass = pass
  }

  get isEmpty(): boolean {
    return this.#held.size === 0
  }

  put(order: PortOrder<Port>, now: Instant): void {
    const queue = this.#held.get(order.port)
    if (order.kind === 'send' && order.call.kind === 'ping') this.#pass(order)
    else if (queue !== undefined) queue.push(order)
    else if (now >= this.#dueAt(order)) this.#pass(order)
    else this.#held.set(order.port, [order])
  }

  /** Lets all pass that may. */
  release(now: Instant): void {
    for (const [port, queue] of [...this.#held]) {
      if (now < this.#dueAt(queue[0])) continue
      this.#held.delete(port)
      for (const order of queue) this.put(order, now)
    }
  }

  deadline(): Instant | undefined {
    if (this.isEmpty) return undefined
    return Math.min(...[...this.#held.values()].map(([order]) => this.#dueAt(order)))
  }

  #dueAt(order: PortOrder<Port> | undefined): Instant {
    const kind = order?.kind === 'send' ? order.call.kind : undefined
    const { doubtUntil, staleUntil, trustedUntil } = this.#loan
    if (kind === 'give-up' || kind === 'close') return doubtUntil
    if (kind !== 'confirm') return Number.NEGATIVE_INFINITY
    return staleUntil > trustedUntil ? Math.max(doubtUntil, staleUntil) : doubtUntil
  }
}
