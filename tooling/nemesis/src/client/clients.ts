import { join } from 'node:path'
import { now } from '../history/event.ts'
import type { Pen } from '../history/pen.ts'
import { addHost } from '../network/hosts.ts'
import { type Crew, hostOf } from '../processes/crew.ts'
import { type ClientOrders, type ClientProcess, startClient } from './client-process.ts'
import { placeOf, type Seat, seats } from './seats.ts'

type CommonOrders = Omit<ClientOrders, 'name' | 'addresses' | 'home' | 'token' | 'history'>

export interface ClientsOptions {
  readonly crew: Crew
  readonly folder: string
  /** Records what the harness does to the clients. */
  readonly pen: Pen
  readonly orders: CommonOrders
}

/** The client processes of a run, one per placement. */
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
    for (const seat of seats)
      if (seat.kind === 'remote') await addHost(hostOf(seat.port), seat.port)
    await this.#startAll()
  }

  /**
   * Returns local clients to their own nodes or, if node addresses have changed, restarts all clients. Until
   * then, a client whose node has left its host keeps running there, using the other nodes.
   */
  async keepUpToDate(): Promise<void> {
    if (this.#options.crew.addresses.join() === this.#addresses) return this.#goHome()
    await this.rest()
    await this.#startAll()
  }

  /** Makes all programs finish their open calls. Resolves when they have ended. */
  async rest(): Promise<void> {
    for (const client of this.#running) client.tell('rest')
    await Promise.all(this.#running.map(({ gone }) => gone))
    this.#running.length = 0
  }

  /** Kills a program by `kill -9`, and starts another one in its place. */
  async replace(client: ClientProcess): Promise<void> {
    const index = this.#running.indexOf(client)
    const seat = seats[index]
    if (seat === undefined) throw new Error(`${client.name} does not run`)
    client.signal('SIGKILL')
    await client.gone
    this.#options.pen({ kind: 'client-killed', at: now(), client: client.name })
    this.#running[index] = await this.#startOne(seat)
  }

  async #startAll(): Promise<void> {
    this.#addresses = this.#options.crew.addresses.join()
    for (const seat of seats) this.#running.push(await this.#startOne(seat))
    // The next fault could take away the first address of a client that is still probing it.
    await this.#goHome()
  }

  /** Resolves when each program has connected, a local one to its own node. */
  async #goHome(): Promise<void> {
    await Promise.all(this.#running.map((client) => client.ask('go-home')))
  }

  #startOne(seat: Seat): Promise<ClientProcess> {
    const { crew, folder, orders } = this.#options
    this.#started += 1
    const name = `c${this.#started}`
    const { host, ...place } = placeOf(seat, crew.members)
    const own = { name, ...place, history: join(folder, `${name}.jsonl`) }
    const full = { ...orders, ...own, token: crew.clientToken }
    return startClient(host, full, join(folder, `${name}.log`))
  }
}
