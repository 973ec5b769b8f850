/** Runs one database failover, with fresh servers and replicas. */
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { type Program, startProgram } from '../client/program.ts'
import { prove } from '../faults/testbed.ts'
import { now } from '../history/event.ts'
import type { ActiveImpairment, Port, Switch } from '../network/switch.ts'
import { Database, recordAt, SERVERS, STORE_URL } from './database.ts'
import type { ReplicaSettings } from './replica.ts'
import type { Scenario } from './scenarios.ts'
import { waitUntil } from './wait.ts'

const OUTAGE_MS = 15_000
/** Each replica has a host of its own. The first digit of a port is its zone. */
export const REPLICA_PORTS: readonly Port[] = [11, 12, 13, 21, 22, 23]
const zoneOf = (port: Port): number => Math.floor(port / 10)

type Replica = Program<'served-since', number> & { readonly port: Port }

export interface RoundContext {
  readonly folder: string
  readonly network: Switch
  readonly hidesTimeline: boolean
}

/** The results of a round, as far as it got. */
export interface RoundResult {
  lagMs?: number
  /** The changes of membership that the standby never got. */
  lostViews?: number
  /** Why the round is inconclusive or did not finish. */
  error?: string
}

export class Round {
  readonly #setting: RoundContext
  readonly #scenario: Scenario
  readonly #database: Database
  readonly #replicas = new Set<Replica>()
  readonly #played: RoundResult = {}
  #partition: ActiveImpairment | undefined

  constructor(setting: RoundContext, scenario: Scenario) {
    this.#setting = setting
    this.#scenario = scenario
    this.#database = new Database(setting.folder)
  }

  async play(): Promise<RoundResult> {
    try {
      await this.#start()
      await this.#loseWrites()
      await this.#recover()
    } catch (error) {
      this.#played.error = String(error)
    }
    this.#partition?.end()
    await this.#stop([...this.#replicas], 'SIGKILL')
    await this.#database.stop()
    return this.#played
  }

  async #start(): Promise<void> {
    const { replicas, isZone2Older } = this.#scenario
    await this.#database.startPrimary()
    await this.#database.startStandby()
    for (const zone of isZone2Older ? [2, 1] : [1, 2]) {
      while (this.#in(zone).length < Number(replicas[zone - 1])) await this.#add(zone)
      await this.#awaitGrants([...this.#replicas])
    }
    const { written } = await recordAt('primary')
    await waitUntil(
      'the standby has the record',
      async () => (await recordAt('standby')).written >= written,
    )
  }

  async #loseWrites(): Promise<void> {
    const { partition, lagMs, change, killsZone1 } = this.#scenario
    const servers: readonly Port[] = Object.values(SERVERS)
    const isHit = (from: Port, to: Port): boolean =>
      partition === 'zones'
        ? zoneOf(from) !== zoneOf(to)
        : servers.includes(from) && servers.includes(to)
    this.#partition = this.#setting.network.begin({ isHit, lossPercent: 100 })
    const [beganAt, lag, before] = [now(), delay(lagMs), await recordAt('primary')]
    if (change === 'joins') await this.#awaitGrants([await this.#add(1)])
    if (change === 'leaves')
      await this.#awaitGrants(this.#in(1)).then(() =>
        this.#stop(this.#in(1).slice(0, 1), 'SIGTERM'),
      )
    await lag
    await waitUntil(
      'the primary has a new write',
      async () => (await recordAt('primary')).written > before.written,
    )
    const committed = await recordAt('primary')
    await this.#database.kill('primary')
    this.#played.lagMs = Math.round(now() - beganAt)
    if (killsZone1) await this.#stop(this.#in(1), 'SIGKILL')
    const kept = await recordAt('standby')
    this.#played.lostViews = committed.epoch - kept.epoch
    prove(kept.written < committed.written, 'the standby has missed no write')
    prove(change === undefined || kept.epoch < committed.epoch, 'the standby has missed no view')
  }

  async #recover(): Promise<void> {
    await this.#database.promote(this.#scenario.readOnlyMs ?? 0)
    if (this.#scenario.addsFresh) await this.#add(2)
    // After this, no lease rests on a write to the old primary.
    await delay(OUTAGE_MS + 1_000)
    await this.#awaitGrants(this.#in(2))
    this.#partition?.end()
    await this.#awaitGrants([...this.#replicas])
  }

  #in(zone: number): Replica[] {
    return [...this.#replicas].filter(({ port }) => zoneOf(port) === zone)
  }

  async #add(zone: number): Promise<Replica> {
    const { folder, hidesTimeline } = this.#setting
    const port = (this.#in(zone).at(-1)?.port ?? zone * 10) + 1
    const name = `r${port}`
    const settings: ReplicaSettings = {
      name,
      folder,
      url: STORE_URL,
      outageMs: OUTAGE_MS,
      hidesTimeline,
    }
    const [file, log] = [new URL('replica.ts', import.meta.url), join(folder, `${name}.log`)]
    const replica: Replica = { ...(await startProgram({ file, host: name, settings, log })), port }
    this.#replicas.add(replica)
    return replica
  }

  async #stop(replicas: readonly Replica[], signal: NodeJS.Signals): Promise<void> {
    for (const replica of replicas) {
      replica.signal(signal)
      this.#replicas.delete(replica)
    }
    await Promise.all(replicas.map(({ gone }) => gone))
  }

  async #awaitGrants(replicas: readonly Replica[]): Promise<void> {
    const since = now()
    for (const { name, ask } of replicas) {
      const answer = (): Promise<number> => Promise.race([ask('served-since'), delay(15_000, 0)])
      await waitUntil(`${name} gets each lock`, async () => (await answer()) > since)
    }
  }
}
