/**
 * Waits until masters have a session's earlier calls. A flush is a query, which follows those calls over the ordered links
 * between nodes. It visits one member after the other, until it finds a lock.
 */
import type { Instant } from '@holdfast/primitives'
import type { Answer } from '../contract/session-types.ts'
import type { LockFilter, ResourceName } from '../model/messages.ts'

/** Further flushes share one query, so that a burst of any size takes two rounds. */
const IN_FLIGHT_MAX = 8
/** No program has this session, so the query finds no lock and visits every member. */
const EVERY_MEMBER: LockFilter = { session: '0' }
const RETRY_MS = { step: 20, most: 320 }

/** Gets `undefined` when the session has ended. */
export type OnAnswer = (answer: Answer | undefined, now: Instant) => void
type Send = (filter: LockFilter, onAnswer: OnAnswer) => void

export class Flushes {
  retryAt: Instant | undefined
  readonly #send: Send
  readonly #waiting: { readonly resource: ResourceName; onEnd(): void }[] = []
  readonly #retries: (() => void)[] = []
  #inFlight = 0

  constructor(send: Send) {
    this.#send = send
  }

  /** Calls `onEnd` when the master of the resource has the earlier calls, or when the session has ended. */
  add(resource: ResourceName, onEnd: () => void): void {
    this.#waiting.push({ resource, onEnd })
    this.#sendWaiting()
  }

  retry(): void {
    this.retryAt = undefined
    for (const retry of this.#retries.splice(0)) retry()
  }

  #sendWaiting(): void {
    const resource = this.#waiting[0]?.resource
    if (resource === undefined || this.#inFlight === IN_FLIGHT_MAX) return
    const batch = this.#waiting.splice(0)
    this.#inFlight += 1
    // With a resource, no member has to scan its locks.
    this.#attempt({ resource, ...(batch.length > 1 && EVERY_MEMBER) }, 0, () => {
      this.#inFlight -= 1
      this.#sendWaiting()
      for (const flush of batch) flush.onEnd()
    })
  }

  #attempt(filter: LockFilter, round: number, onEnd: () => void): void {
    this.#send(filter, (answer, now) => {
      // Only a complete report counts. During a recovery a former master may still answer a branch without these calls.
      const isComplete = answer?.kind === 'report' && answer.partial !== true
      if (isComplete || answer === undefined) return onEnd()
      // A user who has lost the right to the lockspace may still make a query that names none.
      const next = answer.kind === 'refused' && answer.code === 'forbidden' ? EVERY_MEMBER : filter
      this.#retries.push(() => this.#attempt(next, round + 1, onEnd))
      this.retryAt ??= now + Math.min(RETRY_MS.most, RETRY_MS.step * round)
    })
  }
}
