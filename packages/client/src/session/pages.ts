/** Fetches single pages of lists of locks or sessions, no faster than the node accepts queries. */
import type { Millis } from '@holdfast/primitives'
import { Fifo } from '@holdfast/primitives/internal'
import type { Answer, LockReport, PlainCall, SessionReport } from '@holdfast/session'
import { setImmediate, setTimeout } from '@holdfast/transport/timers'
import { backoffMs } from '../base/retry.ts'
import type { OnAnswer } from './answer-to.ts'

export type Query<What> = Omit<Extract<PlainCall, { readonly kind: 'query' }>, 'call' | 'what'> & {
  readonly what: What
}

/** The item of each kind of list. */
export interface Items {
  readonly locks: LockReport
  readonly sessions: SessionReport
}

/** The two cases name their items differently, so that no caller can read them without handling a partial page. */
export type Page<Item> = { readonly next: string | undefined } & (
  | { readonly isPartial: false; readonly items: readonly Item[] }
  | { readonly isPartial: true; readonly known: readonly Item[] }
)

export type SendQuery = (query: Query<keyof Items>, onAnswer: OnAnswer) => void

/** Half of what a node accepts by default, which leaves room for flushes and for other clients. */
const IN_FLIGHT_MAX = 32

/** The backoff before a query is repeated: from 10 ms to 320 ms. */
export function retryPauseMs(round: number): Millis {
  return backoffMs(10, round, 4)
}

export function pageOf<What extends keyof Items>(
  what: What,
  { [what]: found, next, partial }: Extract<Answer, { readonly kind: 'report' }>,
): Page<Items[What]> {
  const items = (found ?? []) as readonly Items[What][]
  return partial ? { isPartial: true, known: items, next } : { isPartial: false, items, next }
}

/** Limits the queries in flight, and retries those that exceed the node's quota. */
export class QueryWindow {
  readonly #send: SendQuery
  readonly #waiting = new Fifo<() => void>()
  #inFlight = 0
  #isDraining = false

  constructor(send: SendQuery) {
    this.#send = send
  }

  send(query: Query<keyof Items>, onAnswer: OnAnswer): void {
    const begin = (): void => {
      this.#inFlight += 1
      this.#attempt(query, onAnswer, 0)
    }
    // A node keeps few cursors, so a list that has begun goes before new ones.
    if (query.after === undefined) this.#waiting.push(begin)
    else begin()
    this.#drain()
  }

  #attempt(query: Query<keyof Items>, onAnswer: OnAnswer, round: number): void {
    this.#send(query, (answer) => {
      if (answer?.kind === 'refused' && answer.code === 'quota') {
        setTimeout(() => this.#attempt(query, onAnswer, round + 1), retryPauseMs(round))
        return
      }
      onAnswer(answer)
      // The reader gets the time to ask for its next page, before a new list takes the slot.
      if (answer?.kind === 'report' && answer.next !== undefined) setImmediate(this.#release)
      else this.#release()
    })
  }

  readonly #release = (): void => {
    this.#inFlight -= 1
    this.#drain()
  }

  /** Not re-entrant: an ended session answers within the call, and a long queue would overflow the stack. */
  #drain(): void {
    if (this.#isDraining) return
    this.#isDraining = true
    while (this.#inFlight < IN_FLIGHT_MAX && this.#waiting.length > 0) this.#waiting.take()?.()
    this.#isDraining = false
  }
}
