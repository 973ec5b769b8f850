/** The contention analysis shared by `status`, `watch`, `locks`, `why` and the console. */
import type { LockQueryFilter, LockReport, SessionReport } from '@holdfast/client'
import { CIRCLE_MS, type Circle, WaitGraph } from './cycles.ts'
import { addressOf, keyOf, keyOfSession } from './keys.ts'
import { Parties } from './parties.ts'
import { rowKeyOf, Semaphores } from './semaphores.ts'
import { addTo, hasStandbys, isSlow, type Summary } from './summary.ts'
import { findWaits, type Wait } from './waits.ts'

/** The waits of a cluster. */
export interface Survey {
  /** The longest comes first. Of a very long queue, this has only the first call of each program. */
  readonly waits: readonly Wait[]
  /** The wait cycles that have lasted for `CIRCLE_MS`. */
  readonly circles: readonly Circle[]
  /** True if there are further cycles that have not yet lasted that long. */
  readonly hasYoungCircle: boolean
  /** The contended resources: those in wait cycles first, then slow ones, standbys last, each by longest wait. */
  readonly contended: readonly Summary[]
  readonly semaphores: Semaphores
  /** True when there are too many locks to read, so that waits may be missing. */
  readonly isCut: boolean
}

/** How many holders of a resource, and how many calls of each of its queues, are read one by one. */
export const FIRST = 32
/** The same while a holder's program waits, perhaps in a task that only one of the other calls would reveal. */
const FIRST_IN_DOUBT = 2_000

type List = (filter: LockQueryFilter) => AsyncIterable<LockReport>

/** The hard limit on stored locks, as a multiple of `most`. */
const RESERVE = 2
/** The limit on further queries for the parts of semaphores. */
const LOOKUPS_MAX = 200

/**
 * Consumes the locks of contended resources one by one. It counts them all, but stores only a bounded number.
 */
export class Surveyor {
  readonly #most: number
  readonly #first: number
  /** True when crowded resources had more locks than could be read. */
  #isAbridged = false
  readonly #semaphores = new Semaphores()
  readonly #locks: LockReport[] = []
  readonly #summaries = new Map<string, Summary>()
  /** When each row was first read. A long list takes time, in which its later waits get longer. */
  readonly #readAt = new Map<string, number>()
  /** Who waits for which resource, and in which mode. */
  readonly #waiters = new Set<string>()

  /**
   * Beyond `most` locks, a call with the same party, resource and mode as an earlier one is counted but not
   * stored. The masters sum up all but the `first` of each queue.
   */
  constructor(most: number, first: number = FIRST) {
    this.#most = most
    this.#first = first
  }

  /** Reads the contended resources, and then the rest of their semaphores. */
  async read(list: List, sessions: readonly SessionReport[]): Promise<void> {
    const first = this.#first
    const crowded = new Map<string, LockReport[]>()
    for await (const locks of byResource(list({ contended: true, first }))) {
      const [lock] = locks
      if (lock && locks.some(({ alike }) => alike)) crowded.set(keyOf(lock.resource), locks)
      else if (!locks.every((one) => this.add(one))) break
    }
    await this.#readCrowded(list, crowded, sessions)
    for (const [filter, keys] of [...this.#semaphores.missing()].slice(0, LOOKUPS_MAX)) {
      for await (const lock of list({ ...filter, first }))
        if (keys.has(keyOf(lock.resource))) this.add(lock)
    }
  }

  /**
   * A call that was summed up can only be in a cycle if a holder of its resource waits. So only such resources are
   * read further, which may reveal the next waiting holder.
   */
  async #readCrowded(
    list: List,
    crowded: Map<string, LockReport[]>,
    sessions: readonly SessionReport[],
  ): Promise<void> {
    const depths = new Map<string, number>()
    let left = this.#most
    for (let hasRead = crowded.size > 0; hasRead;) {
      hasRead = false
      const calls = [this.#locks, ...crowded.values()].flat().filter(({ wanted }) => wanted)
      const parties = new Parties(calls, sessions)
      for (const [key, locks] of crowded) {
        const first = Math.min(left, depthFor(locks, parties))
        if (
          !locks[0] ||
          first <= (depths.get(key) ?? this.#first) ||
          !locks.some(({ alike }) => alike)
        )
          continue
        const { space, path = [], name } = locks[0].resource
        const resource = addressOf([space, ...path, name])
        const more = await arrayOf(list({ resource, contended: true, first }))
        crowded.set(key, more)
        depths.set(key, first)
        left -= more.length
        hasRead = true
      }
    }
    this.#isAbridged = left <= 0
    for (const locks of crowded.values()) locks.every((lock) => this.add(lock))
  }

  /** Returns false when full. */
  add(lock: LockReport): boolean {
    // The lockspace with the empty name belongs to the cluster.
    if (lock.resource.space === '') return true
    const key = rowKeyOf(lock)
    if (!this.#readAt.has(key)) this.#readAt.set(key, performance.now())
    addTo(this.#summaries, lock)
    this.#semaphores.note(lock)
    const { wanted, owner, ofSession, taskHolds } = lock
    const waiter = [key, keyOfSession(lock), wanted, owner, ofSession, taskHolds].join(' ')
    const isRepeated = lock.granted === undefined && this.#waiters.has(waiter)
    if (lock.granted === undefined) this.#waiters.add(waiter)
    if (!isRepeated || this.#locks.length < this.#most) this.#locks.push(lock)
    return !this.#isFull()
  }

  /** The waits and wait cycles among the locks that were read. */
  finish(sessions: readonly SessionReport[]): Survey {
    const semaphores = this.#semaphores
    const locks = this.#locks.map((listed) => {
      const lock = semaphores.mark(listed)
      if (lock !== listed) addTo(this.#summaries, lock)
      return lock
    })
    const waits = findWaits(locks, sessions)
    const all = new WaitGraph(waits, sessions).circles()
    const circles = all.length === 0 ? all : new WaitGraph(lasting(waits), sessions).circles()
    const hasYoungCircle = all.length > circles.length
    const contended = this.#rank(waits, circles)
    return {
      waits,
      circles,
      hasYoungCircle,
      contended,
      semaphores,
      isCut: this.#isFull() || this.#isAbridged,
    }
  }

  #isFull(): boolean {
    return this.#locks.length >= RESERVE * this.#most
  }

  #rank(waits: readonly Wait[], circles: readonly Circle[]): readonly Summary[] {
    const ranked = new Set<Summary>()
    const rank = (call: LockReport, blocker: LockReport | undefined, isInCircle: boolean): void => {
      const summary = this.#summaries.get(rowKeyOf(call))
      if (summary === undefined || ranked.has(summary)) return
      if (blocker?.granted !== undefined) summary.holder = blocker
      summary.isInCircle = isInCircle
      ranked.add(summary)
    }
    for (const { call, blocker } of circles.flat()) rank(call, blocker, true)
    for (const { call, holders } of waits) rank(call, holders[0], false)
    const urgency = (row: Summary): number =>
      row.isInCircle ? 2 : Number(isSlow(row)) - Number(hasStandbys(row))
    const since = ({ key, longest, isInCircle }: Summary): number =>
      isInCircle ? 0 : (this.#readAt.get(key) ?? 0) - (longest?.forMs ?? 0)
    return [...ranked].sort((a, b) => urgency(b) - urgency(a) || since(a) - since(b))
  }
}

async function arrayOf(locks: AsyncIterable<LockReport>): Promise<LockReport[]> {
  const all: LockReport[] = []
  for await (const lock of locks) all.push(lock)
  return all
}

/** A master lists the locks of a resource consecutively. */
async function* byResource(locks: AsyncIterable<LockReport>): AsyncIterable<LockReport[]> {
  let [key, run]: [string, LockReport[]] = ['', []]
  for await (const lock of locks) {
    const own = keyOf(lock.resource)
    if (own !== key) {
      yield run
      ;[key, run] = [own, []]
    }
    run.push(lock)
  }
  yield run
}

/** How far the queues of a resource must be read to find the cycles through it. */
function depthFor(locks: readonly LockReport[], parties: Parties): number {
  const holders = locks.filter(({ granted }) => granted)
  const hasParty = ({ taskHolds, owner }: LockReport): boolean => (taskHolds ?? owner) !== undefined
  const waits = (holder: LockReport): boolean =>
    parties.of(holder).length > 0 ||
    (Boolean(holder.alike) && parties.callsBeside(holder).some(hasParty))
  if (holders.some(waits)) return Number.POSITIVE_INFINITY
  return holders.some((holder) => parties.callsBeside(holder).length > 0) ? FIRST_IN_DOUBT : 0
}

/** The stalled waits. A queue whose lock has just changed hands is making progress, however long it is. */
function lasting(waits: readonly Wait[]): readonly Wait[] {
  const hasLasted = ({ forMs }: LockReport): boolean => forMs >= CIRCLE_MS
  return waits
    .filter(({ call }) => hasLasted(call))
    .map((wait) =>
      wait.holders.every(hasLasted) ? wait : { ...wait, holders: wait.holders.filter(hasLasted) },
    )
}
