/** Decides whether links pay: the program makes many requests, or keeps waiting for one name. */
import type { Instant } from '@holdfast/primitives'

/** Busy means `requests` requests within `withinMs`. The program keeps its links for `staysMs` after that. */
const BUSY = { requests: 64, withinMs: 10_000, staysMs: 30_000 }
/** A name is contended after `waits` waits, however long, if the program asks again within `BUSY.withinMs` of each. */
const CONTENDED = { waits: 2, namesMax: 64 }

export class Demand {
  /** True when the last request was for a contended name. */
  isContended = false
  /** By name alone: a mix-up of lockspaces at worst opens a link early. */
  readonly #waits = new Map<string, { readonly count: number; readonly at: Instant }>()
  #requests = 0
  #countedAt: Instant = 0
  #busyAt: Instant = Number.NEGATIVE_INFINITY

  isBusy(now: Instant): boolean {
    return now - this.#busyAt <= BUSY.staysMs
  }

  onWaited(name: string, at: Instant): void {
    const count = (this.#waits.get(name)?.count ?? 0) + 1
    if (this.#waits.size > CONTENDED.namesMax) this.#waits.clear()
    this.#waits.set(name, { count, at })
  }

  /** Returns true when this request shows that the program is busy. */
  onRequest(name: string, now: Instant): boolean {
    const waits = this.#waits.size === 0 ? undefined : this.#waits.get(name)
    const isRecent = waits !== undefined && now - waits.at <= BUSY.withinMs
    if (waits !== undefined && !isRecent) this.#waits.delete(name)
    this.isContended = isRecent && waits.count >= CONTENDED.waits
    if (this.#requests === 0) this.#countedAt = now
    this.#requests = (this.#requests + 1) % BUSY.requests
    const isFrequent = this.#requests === 0 && now - this.#countedAt <= BUSY.withinMs
    if (!isFrequent && !this.isContended) return false
    this.#busyAt = now
    return true
  }
}
