/** Makes the one picture of the waits that `status`, `watch`, `locks`, `why` and the console all show. */
import type { LockReport, SessionReport } from '@holdfast/client'
import { CIRCLE_MS, type Circle, findCircles } from './circles.ts'
import { addTo, emptySummary, type Summary } from './summary.ts'
import { findWaits, keyOf, keyOfSession, type Wait } from './waits.ts'

/** The waits of a cluster. */
export interface Survey {
  /** The longest comes first. Of a very long queue, this has only the first call of each program. */
  readonly waits: readonly Wait[]
  /** The circles that have lasted for `CIRCLE_MS`. */
  readonly circles: readonly Circle[]
  /** True when there are more circles, which are still too young. */
  readonly hasYoungCircle: boolean
  /** The locks that calls wait for: those in circles, and then by their longest waits. */
  readonly contended: readonly Summary[]
  /** True when there are too many locks to read, so that waits may be missing. */
  readonly isCut: boolean
}

/** The surveyor stops at so many times `most` locks. */
const RESERVE = 2

/** Takes the locks of the contended resources one by one. It counts them all, but no queue can fill its memory. */
export class Surveyor {
  readonly #most: number
  readonly #startedAt = performance.now()
  readonly #locks: LockReport[] = []
  readonly #summaries = new Map<string, Summary>()
  /** Who waits for which resource, and in which mode. */
  readonly #waiters = new Set<string>()

  /** After `most` locks, the surveyor keeps no call that repeats another of its program. */
  constructor(most: number) {
    this.#most = most
  }

  /** False when the surveyor takes no more. */
  add(lock: LockReport): boolean {
    // The lockspace with the empty name belongs to the cluster.
    if (lock.resource.space === '') return true
    const key = keyOf(lock.resource)
    const summary = this.#summaries.get(key) ?? emptySummary(lock.resource)
    this.#summaries.set(key, summary)
    addTo(summary, lock)
    const waiter = `${key} ${keyOfSession(lock)} ${lock.wanted}`
    const isRepeated = lock.granted === undefined && this.#waiters.has(waiter)
    if (lock.granted === undefined) this.#waiters.add(waiter)
    if (!isRepeated || this.#locks.length < this.#most) this.#locks.push(lock)
    return !this.#isFull()
  }

  /** The waits and circles among the locks that were read. */
  finish(sessions: readonly SessionReport[]): Survey {
    const readingMs = performance.now() - this.#startedAt
    const waits = findWaits(this.#locks)
    const circles = findCircles(lasting(waits), sessions, readingMs)
    const hasYoungCircle = findCircles(waits, sessions, readingMs).length > circles.length
    const contended = this.#rank(waits, circles)
    return { waits, circles, hasYoungCircle, contended, isCut: this.#isFull() }
  }

  #isFull(): boolean {
    return this.#locks.length >= RESERVE * this.#most
  }

  #rank(waits: readonly Wait[], circles: readonly Circle[]): readonly Summary[] {
    const ranked = new Set<Summary>()
    const rank = (call: LockReport, blocker: LockReport | undefined, isInCircle: boolean): void => {
      const summary = this.#summaries.get(keyOf(call.resource))
      if (summary === undefined || ranked.has(summary)) return
      if (blocker?.granted !== undefined) summary.holder = blocker
      summary.isInCircle = isInCircle
      ranked.add(summary)
    }
    for (const { call, blocker } of circles.flat()) rank(call, blocker, true)
    for (const { call, holders } of waits) rank(call, holders[0], false)
    return [...ranked]
  }
}

/** The waits that have stood still: a queue whose lock has just changed hands moves, however long it is. */
function lasting(waits: readonly Wait[]): readonly Wait[] {
  const hasLasted = ({ forMs }: LockReport): boolean => forMs >= CIRCLE_MS
  return waits
    .filter(({ call }) => hasLasted(call))
    .map((wait) => ({ ...wait, holders: wait.holders.filter(hasLasted) }))
}
