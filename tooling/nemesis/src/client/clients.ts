import { join } from 'node:path'
import { now } from '../history/event.ts'
import type { HistoryWriter } from '../history/history-writer.ts'
import { addHost } from '../network/hosts.ts'
import { hostOf, type NodeSet } from '../processes/node-set.ts'
import { type ClientProcess, type ClientSettings, startClient } from './client-process.ts'
import { locationOf, type Placement, placements } from './placements.ts'

type CommonSettings = Omit<ClientSettings, 'name' | 'addresses' | 'home' | 'token' | 'history'>

export interface ClientsOptions {
  readonly nodeSet: NodeSet
  readonly folder: string
  /** Records what the harness does to the clients. */
  readonly writeEvent: HistoryWriter
  readonly orders: CommonSettings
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
    for (const placement of placements)
      if (placement.kind === 'remote') await addHost(hostOf(placement.port), placement.port)
    await this.#startAll()
  }

  /**
   * Returns local clients to their own nodes or, if node addresses have changed, restarts all clients. Until
   * then, a client whose node has left its host keeps running there, using the other nodes.
   */
  async keepUpToDate(): Promise<void> {
    if (this.#options.nodeSet.addresses.join() === this.#addresses) return this.#goHome()
    await this.rest()
    await this.#startAll()
  }

  /** Makes all programs finish their open calls. Resolves when they have ended. */
  async rest(): Promise<void> {
    for (const client of this.#running) client.send('rest')
    await Promise.all(this.#running.map(({ gone }) => gone))
    this.#running.length = 0
  }

  /** Kills a program by `kill -9`, and starts another one in its place. */
  async replace(client: ClientProcess): Promise<void> {
    const index = this.#running.indexOf(client)
    const placement = placements[index]
    if (placement === undefined) throw new Error(`${client.name} does not run`)
    client.signal('SIGKILL')
    await client.gone
    this.#options.writeEvent({ kind: 'client-killed', at: now(), client: client.name })
    this.#running[index] = await this.#startOne(placement)
  }

  async #startAll(): Promise<void> {
    this.#addresses = this.#options.nodeSet.addresses.join()
    for (const placement of placements) this.#running.push(await this.#startOne(placement))
    // The next fault could take away the first address of a client that is still probing it.
    await this.#goHome()
  }

  /** Resolves when each program has connected, a local one to its own node. */
  async #goHome(): Promise<void> {
    await Promise.all(this.#running.map((client) => client.ask('go-home')))
  }

  #startOne(placement: Placement): Promise<ClientProcess> {
    const { nodeSet, folder, orders } = this.#options
    this.#started += 1
    const name = `c${this.#started}`
    const { host, ...location } = locationOf(placement, nodeSet.members)
    const own = { name, ...location, history: join(folder, `${name}.jsonl`) }
    const full = { ...orders, ...own, token: nodeSet.userToken }
    return startClient(host, full, join(folder, `${name}.log`))
  }
}
