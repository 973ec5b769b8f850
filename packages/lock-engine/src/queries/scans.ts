import { LockWalk } from '../master/lock-walk.ts'
import type { MasterCopy } from '../master/resource.ts'
import type { QueryFilter } from '../protocol/query-messages.ts'
import type { MasteredLocks } from './mastered-locks.ts'

/** A search for locks that another node reads page by page. */
export class Scan {
  readonly filter: QueryFilter
  readonly walk: LockWalk = new LockWalk()
  readonly #iterator: Generator<MasterCopy | undefined, void>
  /** A lock that did not fit in the last reply. */
  #held: MasterCopy | undefined

  constructor(locks: MasteredLocks, filter: QueryFilter) {
    this.filter = filter
    this.#iterator = locks.find(filter, this.walk)
  }

  /** Yields `undefined` for a step that found no lock. */
  next(): IteratorResult<MasterCopy | undefined, void> {
    const value = this.#held
    if (value === undefined) return this.#iterator.next()
    this.#held = undefined
    return { value, done: false }
  }

  /** The next page begins with this lock. */
  putBack(copy: MasterCopy): void {
    this.#held = copy
  }

  /** Detaches an unfinished scan from its resource. */
  close(): void {
    this.#iterator.return()
  }
}

/** The resumable scans, by id. When there are too many, the least recently used is evicted. */
export class Scans {
  readonly #scans = new Map<number, Scan>()
  readonly #max: number
  #last = 0

  constructor(max: number) {
    this.#max = max
  }

  /** Returns the number of the scan. `take` works once for it. */
  keep(scan: Scan): number {
    this.#last += 1
    this.#scans.set(this.#last, scan)
    const [oldest] = this.#scans.keys()
    if (oldest !== undefined && this.#scans.size > this.#max) this.take(oldest)?.close()
    return this.#last
  }

  take(number: number): Scan | undefined {
    const scan = this.#scans.get(number)
    this.#scans.delete(number)
    return scan
  }

  clear(): void {
    for (const scan of this.#scans.values()) scan.close()
    this.#scans.clear()
  }
}
