import { setTimeout as delay } from 'node:timers/promises'
import type { QueryResult } from '../model/responses.ts'

export interface Pace {
  readonly pauseMs: number
  readonly pauseMsMax: number
}

/**
 * After a query the console idles for this multiple of its duration, so that other clients hardly notice the
 * load.
 */
const REST_FACTOR = 30
/**
 * How long a request waits for a query before it gets the previous result. A query blocks while there is no
 * quorum.
 */
const WAIT_MS = 750

/** A query that runs only when its result is read, and one at a time, however many pages are open. */
export class ThrottledQuery<Value> {
  readonly #query: () => Promise<Value>
  readonly #pace: Pace
  #last: Pick<QueryResult<Value>, 'value' | 'fault'> = {}
  #endedAt = performance.now()
  #startedAt = 0
  #dueAt = 0
  /** How long the last queries took. The quickest counts, because the others may have waited for something else. */
  #tookMs: readonly number[] = [0, 0, 0]
  #running: Promise<void> | undefined

  constructor(query: () => Promise<Value>, pace: Pace) {
    this.#query = query
    this.#pace = pace
  }

  async read(): Promise<QueryResult<Value>> {
    if (this.#running === undefined && performance.now() >= this.#dueAt) {
      this.#running = this.#run()
      await Promise.race([this.#running, delay(WAIT_MS, undefined, { ref: false })])
    }
    const now = performance.now()
    const pendingMs = this.#running === undefined ? 0 : now - this.#startedAt
    return { ...this.#last, ageMs: now - this.#endedAt, pendingMs }
  }

  async #run(): Promise<void> {
    const { pauseMs, pauseMsMax } = this.#pace
    this.#startedAt = performance.now()
    this.#last = await this.#query().then(
      (value) => ({ value }),
      (error: unknown) => ({ fault: error instanceof Error ? error.message : String(error) }),
    )
    this.#endedAt = performance.now()
    this.#tookMs = [...this.#tookMs.slice(1), this.#endedAt - this.#startedAt]
    const restMs = 'value' in this.#last ? REST_FACTOR * Math.min(...this.#tookMs) : 0
    this.#dueAt = this.#endedAt + Math.max(pauseMs, Math.min(restMs, pauseMsMax))
    this.#running = undefined
  }
}

/** Throttled queries for the most recently used keys, such as search strings. */
export class ThrottledQueryCache<Value> {
  readonly #query: (text: string) => Promise<Value>
  readonly #pace: Pace
  readonly #recent = new Map<string, ThrottledQuery<Value>>()

  constructor(query: (text: string) => Promise<Value>, pace: Pace) {
    this.#query = query
    this.#pace = pace
  }

  read(text: string): Promise<QueryResult<Value>> {
    const throttled =
      this.#recent.get(text) ?? new ThrottledQuery(() => this.#query(text), this.#pace)
    this.#recent.delete(text)
    this.#recent.set(text, throttled)
    for (const old of [...this.#recent.keys()].slice(0, -TEXTS_MAX)) this.#recent.delete(old)
    return throttled.read()
  }
}

const TEXTS_MAX = 8
