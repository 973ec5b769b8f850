/**
 * Waits until masters have the earlier calls of one connection. A flush is a query, which follows those calls over the ordered links
 * between nodes. It visits one member after the other, until it finds a lock.
 */
import type { Instant } from '@holdfast/primitives'
import type { Answer } from '../contract/session-types.ts'
import type { Sender } from '../ledger/trees.ts'
import type { LockFilter, ResourceName } from '../model/messages.ts'

/** Further flushes share one query, so that a burst of any size takes two rounds. */
const IN_FLIGHT_MAX = 8
/** No program has this session, so the query finds no lock and visits every member. */
const EVERY_MEMBER: LockFilter = { session: '0' }
const RETRY_MS = { step: 20, most: 320 }

/** Gets `undefined` when the session has ended. */
export type OnAnswer = (answer: Answer | undefined, now: Instant) => void
type Send = (sender: Sender, filter: LockFilter, onAnswer: OnAnswer, now: Instant) => void

interface Queue {
  readonly waiting: { readonly resource: ResourceName; onEnd(): void }[]
  inFlight: number
}

export class Flushes {
  retryAt: Instant | undefined
  readonly #send: Send
  readonly #queues = new WeakMap<Sender, Queue>()
  readonly #retries: ((now: Instant) => void)[] = []

  constructor(send: Send) {
    this.#send = send
  }

  /** Calls `onEnd` when the master of the resource has the sender's earlier calls, or when the session has ended. */
  add(sender: Sender, resource: ResourceName, onEnd: () => void, now: Instant): void {
    const queue = this.#queues.getOrInsert(sender, { waiting: [], inFlight: 0 })
    queue.waiting.push({ resource, onEnd })
    this.#sendWaiting(sender, queue, now)
  }

  retry(now: Instant): void {
    this.retryAt = undefined
    for (const retry of this.#retries.splice(0)) retry(now)
  }

  #sendWaiting(sender: Sender, queue: Queue, now: Instant): void {
    const resource = queue.waiting[0]?.resource
    if (resource === undefined || queue.inFlight === IN_FLIGHT_MAX) return
    const batch = queue.waiting.splice(0)
    const onEnd = (at: Instant): void => {
      queue.inFlight -= 1
      this.#sendWaiting(sender, queue, at)
      for (const flush of batch) flush.onEnd()
    }
    queue.inFlight += 1
    // With a resource, no member has to scan its locks.
    const filter = { resource, ...(batch.length > 1 && EVERY_MEMBER) }
    this.#attempt({ sender, filter, round: 0, onEnd }, now)
  }

  #attempt(attempt: Attempt, now: Instant): void {
    const { sender, filter, round, onEnd } = attempt
    const onAnswer: OnAnswer = (answer, at) => {
      // Only a complete report counts. During a recovery a former master may still answer without these calls.
      const isComplete = answer?.kind === 'report' && answer.partial !== true
      if (isComplete || answer === undefined) return onEnd(at)
      // A user who has lost the right to the lockspace may still make a query that names none.
      const isForbidden = answer.kind === 'refused' && answer.code === 'forbidden'
      const next = { ...attempt, filter: isForbidden ? EVERY_MEMBER : filter, round: round + 1 }
      this.#retries.push((then) => this.#attempt(next, then))
      this.retryAt ??= at + Math.min(RETRY_MS.most, RETRY_MS.step * round)
    }
    this.#send(sender, filter, onAnswer, now)
  }
}

interface Attempt {
  readonly sender: Sender
  readonly filter: LockFilter
  readonly round: number
  onEnd(now: Instant): void
}
