/** All that a page can ask for. These are the only calls that the console makes in the cluster. */
import { setTimeout as delay } from 'node:timers/promises'
import type { Cluster, LockQueryFilter, LockReport } from '@holdfast/client'
import type { Chain, Health, LockList, QueryResult, State, Usage } from '../model/responses.ts'
import { addressOf } from '../waits/keys.ts'
import { readSemaphore, SEMAPHORE } from '../waits/semaphores.ts'
import { HOLDERS_MAX } from '../waits/waits.ts'
import { chainOf } from './chain.ts'
import { healthOf } from './health.ts'
import { History, SPAN } from './history.ts'
import { listLocks, namesOf, searchLocks } from './locks.ts'
import { type Snapshot, takeSnapshot } from './snapshot.ts'
import { ThrottledQuery, ThrottledQueryCache } from './throttled-query.ts'

/** A page asks each second, so these pauses are a little shorter. */
const STEADY = { pauseMs: 700, pauseMsMax: 700 }
const BY_COST = { pauseMs: 700, pauseMsMax: 30_000 }
const LISTS = { pauseMs: 1_700, pauseMsMax: 60_000 }

/** The pauses between the samples that no page has asked for, in ms. The first ones are short, for a page that opens at once. */
const FIRST_PAUSES_MS = [750, 750, 750, 750]
const PAUSE_MS = 3_000
/** How many locks of a selected resource are read. They show its holders when no call waits. */
const CHOSEN_MAX = 10_000
/** While the waits have gone unanswered for so long, their charts have a gap, and do not repeat the last answer. */
const OVERDUE_MS = 4_000
const NO_CHAIN = { name: '', boxes: [], arrows: [], hasMore: false }

export class ConsoleQueries {
  readonly #cluster: Cluster
  readonly #history = new History()
  readonly #health = new ThrottledQuery(() => this.#readHealth(), STEADY)
  readonly #snapshotQuery = new ThrottledQuery(() => takeSnapshot(this.#cluster), BY_COST)
  readonly #lists = new ThrottledQueryCache(
    (text) => searchLocks(this.#cluster, text, this.#seen?.semaphores),
    LISTS,
  )
  readonly #chains = new ThrottledQueryCache((key) => this.#readChain(key), STEADY)
  /** Absent while the waits are not known. */
  #seen: Snapshot | undefined
  #isOverdue = false

  constructor(cluster: Cluster) {
    this.#cluster = cluster
  }

  /** Samples until the signal aborts, so that a newly opened page already has history. */
  async record(signal: AbortSignal): Promise<void> {
    for (let turn = 0; !signal.aborted; turn += 1) {
      await this.state(0)
      const pauseMs = FIRST_PAUSES_MS[turn] ?? PAUSE_MS
      await delay(pauseMs, undefined, { signal, ref: false }).catch(() => undefined)
    }
  }

  /** `since` is the time of the last sample that the page has. */
  async state(since: number): Promise<State> {
    const use = await this.#use()
    const health = await this.#health.read()
    return {
      health,
      use,
      history: this.#history.since(since),
      span: SPAN,
      sampleAgeMs: this.#history.ageMs,
    }
  }

  locks(search: string): Promise<QueryResult<LockList>> {
    return this.#lists.read(search)
  }

  /** The empty key stands for the worst chain. */
  chain(key: string): Promise<QueryResult<Chain>> {
    return this.#chains.read(key)
  }

  async #use(): Promise<QueryResult<Usage>> {
    const { value, ...reading } = await this.#snapshotQuery.read()
    this.#seen = value
    this.#isOverdue = reading.pendingMs > OVERDUE_MS
    return value === undefined ? reading : { ...reading, value: value.use }
  }

  async #readHealth(): Promise<Health> {
    const status = await this.#cluster.status({ counts: true })
    const isKnown =
      status.trouble === undefined && this.#seen?.isPartial === false && !this.#isOverdue
    this.#history.add(status, isKnown ? this.#seen?.use : undefined)
    return healthOf(status)
  }

  async #readChain(key: string): Promise<Chain> {
    if (key === '') {
      const seen = await this.#currentSnapshot()
      const [worst] = seen.contended
      return worst === undefined ? NO_CHAIN : chainOf(worst, [], seen)
    }
    const isSemaphore = key.startsWith(SEMAPHORE)
    const names = namesOf(isSemaphore ? key.slice(SEMAPHORE.length) : key)
    const resource = { space: names[0] ?? '', path: names.slice(1, -1), name: names.at(-1) ?? '' }
    const locks = await (isSemaphore
      ? readSemaphore(resource, (filter) => this.#firstLocks(filter))
      : this.#firstLocks({ resource: addressOf(names), first: HOLDERS_MAX }))
    return chainOf({ key, resource }, locks, await this.#currentSnapshot())
  }

  async #firstLocks(filter: LockQueryFilter): Promise<readonly LockReport[]> {
    const locks: LockReport[] = []
    const onPartial = (): never => {
      throw new Error('The holders are not known while the cluster recovers.')
    }
    for await (const lock of listLocks(this.#cluster, filter, onPartial)) {
      if (locks.push(lock) === CHOSEN_MAX) break
    }
    return locks
  }

  async #currentSnapshot(): Promise<Snapshot> {
    await this.#use()
    if (this.#seen === undefined) throw new Error('The waits are not known yet.')
    return this.#seen
  }
}
