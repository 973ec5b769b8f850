/** All that a page can ask for. These are the only calls that the console makes in the cluster. */
import type { Cluster } from '@holdfast/client'
import type { Chain, Health, LockList, Reading, State, Use } from '../model/answers.ts'
import { chainOf } from './chain.ts'
import { healthOf } from './health.ts'
import { History } from './history.ts'
import { addressOf, listLocks, namesOf, searchLocks } from './locks.ts'
import { Paced, PacedByText } from './paced.ts'
import { type Look, look } from './use.ts'

/** A page asks each second, so these pauses are a little shorter. */
const STEADY = { pauseMs: 700, pauseMsMax: 700 }
const BY_COST = { pauseMs: 700, pauseMsMax: 30_000 }
const LISTS = { pauseMs: 1_700, pauseMsMax: 60_000 }

export class Readings {
  readonly #cluster: Cluster
  readonly #history = new History()
  readonly #health = new Paced(() => this.#readHealth(), STEADY)
  readonly #look = new Paced(() => look(this.#cluster), BY_COST)
  readonly #lists = new PacedByText((text) => searchLocks(this.#cluster, text), LISTS)
  readonly #chains = new PacedByText((key) => this.#readChain(key), STEADY)
  /** Absent while the waits are not known. */
  #seen: Look | undefined

  constructor(cluster: Cluster) {
    this.#cluster = cluster
  }

  async state(): Promise<State> {
    const use = await this.#use()
    return { health: await this.#health.read(), use, history: this.#history.samples }
  }

  locks(search: string): Promise<Reading<LockList>> {
    return this.#lists.read(search)
  }

  chain(key: string): Promise<Reading<Chain>> {
    return this.#chains.read(key)
  }

  async #use(): Promise<Reading<Use>> {
    const { value, ...reading } = await this.#look.read()
    this.#seen = value
    return value === undefined ? reading : { ...reading, value: value.use }
  }

  async #readHealth(): Promise<Health> {
    const status = await this.#cluster.status({ counts: true })
    this.#history.add(status, status.trouble === undefined ? this.#seen?.use : undefined)
    return healthOf(status)
  }

  async #readChain(key: string): Promise<Chain> {
    const names = namesOf(key)
    const { locks } = await listLocks(this.#cluster, { resource: addressOf(names) }, 10)
    await this.#use()
    if (this.#seen === undefined) throw new Error('The waits are not known yet.')
    const resource = { space: names[0] ?? '', path: names.slice(1, -1), name: names.at(-1) ?? '' }
    return chainOf(resource, locks, this.#seen)
  }
}
