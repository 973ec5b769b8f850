/** Plays one event on one service: starts the holders and their rival, and records what they say. */
import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { prove } from '../faults/testbed.ts'
import type { Port, Switch } from '../network/switch.ts'
import { Contender } from './contender.ts'
import type { Server, Service } from './service.ts'

/** The hosts of the programs, counted from the base of a service. */
export const HOSTS = { remote: 4, rival: 5 } as const
/** No lease from before the fault lasts so long. So whoever still holds has renewed. */
const WATCH_MS = 10_500

/** Times are in ms from the start of the fault. */
export interface Seen {
  /** When new names were granted. They are requested at the end of the outage. */
  readonly servedMs: number
  /** When the holders were told to unlock. */
  readonly watchedMs: number
  readonly holders: readonly {
    readonly kind: string
    /** The last time at which it had its lock. */
    readonly heldMs: number
    /** When its rival got the lock. */
    readonly grantedMs: number
  }[]
}

interface Setting {
  readonly service: Service
  readonly servers: readonly Server[]
  readonly network: Switch
  readonly folder: string
  /** Begins the names of locks and logs. */
  readonly prefix: string
  readonly kinds: readonly string[]
}

export class Stage {
  readonly leader: Server
  /** The host of all holders but the local one. */
  readonly remote: Port
  readonly hosts: readonly Port[]
  readonly #setting: Setting
  readonly #holders = new Map<string, Contender>()
  readonly #rival: Contender
  #from = 0

  constructor(setting: Setting) {
    const { service, servers, kinds } = setting
    this.#setting = setting
    this.leader = servers[0] as Server
    this.remote = service.base + HOSTS.remote
    this.hosts = [...servers.map(({ port }) => port), this.remote]
    const rival = service.rival(servers.toReversed(), kinds.includes('embedded'))
    this.#rival = new Contender(service.base + HOSTS.rival, rival, this.#logOf('rival'))
  }

  async watch(fault: () => unknown, holdersDie: boolean, skipsProbe = false): Promise<Seen> {
    await Promise.all(this.#setting.kinds.map((kind) => this.#addHolder(kind)))
    // Each round meets another phase of the heartbeats and pings.
    await delay(300 + Math.random() * 500)
    this.#from = Date.now()
    appendFileSync(this.#logOf('fault'), `${new Date().toISOString()} at ${this.leader.port}\n`)
    await fault()
    const servedMs = skipsProbe ? 0 : await this.#probe()
    if (!holdersDie) await delay(Math.max(0, this.#from + WATCH_MS - Date.now()))
    const watchedMs = Date.now() - this.#from
    this.leader.signal('SIGCONT')
    await delay(500)
    await Promise.all([...this.#holders.values()].map((holder) => holder.stop()))
    const granted = [...this.#holders].map(async ([kind, holder]) => ({
      kind,
      grantedMs: (await this.#rival.hear(`granted ${this.#nameOf(kind)}`)) - this.#from,
      heldMs: this.#heldMs(kind, holder),
    }))
    const holders = await Promise.all(granted)
    await this.#rival.stop()
    return { servedMs, watchedMs, holders }
  }

  async #probe(): Promise<number> {
    this.#rival.send('probe new')
    return (await this.#rival.hear('granted new')) - this.#from
  }

  /** Also starts a holder of this kind whose first callback blocks at once. */
  async block(kind: string, ms: number): Promise<void> {
    const others = [...this.#holders.values()]
    await this.#addHolder(kind, 'eager', { input: `hold ${this.#nameOf('eager')} ${ms}` })
    this.#from = Date.now()
    for (const holder of others) holder.send(`block ${ms}`)
    await this.#proveSilence(ms)
  }

  async suspend(ms: number): Promise<void> {
    this.signalHolders('SIGSTOP')
    await this.#proveSilence(ms)
    this.signalHolders('SIGCONT')
  }

  async #proveSilence(ms: number): Promise<void> {
    await delay(ms / 2)
    for (const [kind, holder] of this.#holders)
      prove(this.#heldMs(kind, holder) < ms / 4, `${kind} has not paused`)
    await delay(ms / 2)
  }

  #heldMs(kind: string, holder: Contender): number {
    return Number(holder.saidAt(`held ${this.#nameOf(kind)}`)) - this.#from
  }

  /** Drops every frame from and to these hosts. */
  async cut(ports: readonly Port[], ms: number): Promise<void> {
    const isHit = (...ends: Port[]): boolean => ends.some((end) => ports.includes(end))
    const active = this.#setting.network.begin({ isHit, lossPercent: 100 })
    await delay(ms)
    active.end()
    prove(active.lost > 0, 'no frame was lost')
  }

  signalHolders(signal: NodeJS.Signals): void {
    for (const holder of this.#holders.values()) holder.signal(signal)
  }

  /** Leaves nothing of a failed event to the next one. */
  clear(): void {
    this.leader.signal('SIGCONT')
    this.signalHolders('SIGKILL')
    this.#rival.signal('SIGKILL')
  }

  async #addHolder(kind: string, label = kind, more = {}): Promise<void> {
    const { service, servers } = this.#setting
    const name = this.#nameOf(label)
    const launch = service.holder(kind, name, servers)
    if (launch === undefined) return
    const port = kind === 'local' ? this.leader.port : this.remote
    const holder = new Contender(port, { ...launch, ...more }, this.#logOf(label))
    this.#holders.set(label, holder)
    await holder.hear(`held ${name}`)
    this.#rival.send(`wait ${name}`)
    await this.#rival.hear(`waits ${name}`)
  }

  #nameOf(label: string): string {
    return `${this.#setting.prefix}-${label}`
  }

  #logOf(label: string): string {
    return join(this.#setting.folder, `${this.#nameOf(label)}.log`)
  }
}
