import { join } from 'node:path'
import { now } from '../history/event.ts'
import type { Pen } from '../history/pen.ts'
import { addHost } from '../network/hosts.ts'
import type { Port } from '../network/switch.ts'
import type { Crew } from '../processes/crew.ts'
import { type ClientOrders, type ClientProcess, startClient } from './client-process.ts'

/** The hosts of clients have higher ports than those of nodes. */
const FIRST_PORT: Port = 101

type CommonOrders = Omit<ClientOrders, 'name' | 'addresses' | 'token' | 'history'>

export interface ClientsOptions {
  readonly crew: Crew
  readonly count: number
  readonly folder: string
  /** Writes down what the run does to the clients. */
  readonly pen: Pen
  readonly orders: CommonOrders
}

/** The client programs of a run, each on a host of its own. */
export class Clients {
  readonly #options: ClientsOptions
  readonly #running: ClientProcess[] = []
  #started = 0
  /** The addresses that the running clients have. */
  #addresses = ''

  constructor(options: ClientsOptions) {
    this.#options = options
  }

  get running(): readonly ClientProcess[] {
    return this.#running
  }

  async start(): Promise<void> {
    const { count } = this.#options
    for (let seat = 0; seat < count; seat += 1) await addHost(hostOf(seat), FIRST_PORT + seat)
    await this.#startAll()
  }

  /** Restarts all programs when the addresses of the nodes have changed. */
  async keepUpToDate(): Promise<void> {
    if (this.#options.crew.addresses.join() === this.#addresses) return
    await this.rest()
    await this.#startAll()
  }

  /** Makes all programs finish their open calls. Resolves when they have ended. */
  async rest(): Promise<void> {
    for (const client of this.#running) client.rest()
    await Promise.all(this.#running.map(({ gone }) => gone))
    this.#running.length = 0
  }

  /** Kills a program by `kill -9`, and starts another one in its place. */
  async replace(client: ClientProcess): Promise<void> {
    const seat = this.#running.indexOf(client)
    client.signal('SIGKILL')
    await client.gone
    this.#options.pen({ kind: 'client-killed', at: now(), client: client.name })
    this.#running[seat] = await this.#startOne(seat)
  }

  async #startAll(): Promise<void> {
    const { count, crew } = this.#options
    this.#addresses = crew.addresses.join()
    for (let seat = 0; seat < count; seat += 1) this.#running.push(await this.#startOne(seat))
  }

  #startOne(seat: number): Promise<ClientProcess> {
    const { crew, folder, orders } = this.#options
    this.#started += 1
    const name = `c${this.#started}`
    // Each program connects to a different node first.
    const { addresses } = crew
    const turned = [...addresses.slice(seat), ...addresses.slice(0, seat)]
    const own = { name, addresses: turned, history: join(folder, `${name}.jsonl`) }
    const full = { ...orders, ...own, token: crew.clientToken }
    return startClient(hostOf(seat), full, join(folder, `${name}.log`))
  }
}

const hostOf = (seat: number): string => `client-host${seat + 1}`
