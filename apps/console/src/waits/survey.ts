/** The contention analysis shared by `status`, `watch`, `locks`, `why` and the console. */
import type { LockReport, SessionReport } from '@holdfast/client'
import { CIRCLE_MS, type Circle, findCircles } from './cycles.ts'
import { addTo, emptySummary, type Summary } from './summary.ts'
import { findWaits, keyOf, keyOfSession, type Wait } from './waits.ts'

/** The waits of a cluster. */
export interface Survey {
  /** The longest comes first. Of a very long queue, this has only the first call of each program. */
  readonly waits: readonly Wait[]
  /** The wait cycles that have lasted for `CIRCLE_MS`. */
  readonly circles: readonly Circle[]
  /** True if there are further cycles that have not yet lasted that long. */
  readonly hasYoungCircle: boolean
  /** The contended resources: those in wait cycles first, then by longest wait. */
  readonly contended: readonly Summary[]
  /** True when there are too many locks to read, so that waits may be missing. */
  readonly isCut: boolean
}

/** The hard limit on stored locks, as a multiple of `most`. */
const RESERVE = 2

/**
 * Consumes the locks of contended resources one by one. It counts them all, but stores only a bounded number.
 */
export class Surveyor {
  readonly #most: number
  readonly #startedAt = performance.now()
  readonly #locks: LockReport[] = []
  readonly #summaries = new Map<string, Summary>()
  /** Who waits for which resource, and in which mode. */
  readonly #waiters = new Set<string>()

  /**
   * Beyond `most` locks, a call with the same session, resource and mode as an earlier one is counted but not
   * stored.
   */
  constructor(most: number) {
    this.#most = most
  }

  /** Returns false when full. */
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

  /** The waits and wait cycles among the locks that were read. */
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

/** The stalled waits. A queue whose lock has just changed hands is making progress, however long it is. */
function lasting(waits: readonly Wait[]): readonly Wait[] {
  const hasLasted = ({ forMs }: LockReport): boolean => forMs >= CIRCLE_MS
  return waits
    .filter(({ call }) => hasLasted(call))
    .map((wait) => ({ ...wait, holders: wait.holders.filter(hasLasted) }))
}
