/** A real PostgreSQL primary with a default, asynchronous standby. One floating address follows the primary. */
import { appendFileSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import {
  type Postgres,
  type PostgresOptions,
  postgresProgram,
  startPostgres,
} from '@holdfast/servers'
import { command } from '../network/command.ts'
import { addressOf, LOOPBACK, onHost } from '../network/hosts.ts'
import { waitUntil } from './wait.ts'

/** The hosts of the servers, and their ports at the switch. */
export const SERVERS = { primary: 10, standby: 20 } as const
type Server = keyof typeof SERVERS

const FLOATING = addressOf(100, 'peers')
const urlAt = (host: string): string => `postgres://admin@${host}:5432/postgres`
export const STORE_URL: string = urlAt(FLOATING)

/** PostgreSQL refuses to run as root, which each process of a run is. */
const AS_USER = ['unshare', '--map-user=65534', '--map-group=65534', '--ipc']
const wrapperOf = (server: Server) => [...onHost(server), ...AS_USER] as [string, ...string[]]

async function sql(server: Server, text: string): Promise<string> {
  const psql = [postgresProgram('psql'), '-XAtc', text, urlAt(LOOPBACK)]
  return (await command(...wrapperOf(server), ...psql)).trim()
}

function float(server: Server, verb: 'add' | 'delete'): Promise<unknown> {
  const device = `host${SERVERS[server]}`
  return command('ip', '-n', server, 'address', verb, `${FLOATING}/32`, 'dev', device)
}

/** When the record was written, in seconds, and the epoch of its view. Both are 0 without a record. */
export async function recordAt(server: Server): Promise<{ written: number; epoch: number }> {
  const hasTable = (await sql(server, "SELECT to_regclass('holdfast')")) !== ''
  const select =
    "SELECT extract(epoch FROM written), record::json #> '{view,epoch}' FROM holdfast WHERE cluster NOT LIKE '%.%'"
  const [written = 0, epoch = 0] = hasTable
    ? (await sql(server, select)).split('|').map(Number)
    : []
  return { written, epoch }
}

export class Database {
  readonly #folder: string
  readonly #running = new Map<Server, Postgres>()
  #addressed: Server | undefined

  constructor(folder: string) {
    this.#folder = folder
  }

  async startPrimary(): Promise<void> {
    const prepare = (data: string): void =>
      appendFileSync(join(data, 'pg_hba.conf'), 'host all,replication all samenet trust\n')
    this.#running.set('primary', await startPostgres({ ...this.#setUp('primary'), prepare }))
    await this.#moveAddress('primary')
  }

  async startStandby(): Promise<void> {
    const primary = this.#running.get('primary') as Postgres
    const source = urlAt(addressOf(SERVERS.primary, 'peers'))
    this.#running.set('standby', await primary.startStandby(this.#setUp('standby'), source))
    const state = 'SELECT state, sync_state FROM pg_stat_replication'
    await waitUntil(
      'the standby streams asynchronously',
      async () => (await sql('primary', state)) === 'streaming|async',
    )
  }

  /** SIGQUIT ends all processes of the server at once, without a checkpoint. */
  async kill(server: Server): Promise<void> {
    await this.#running.get(server)?.process.kill('SIGQUIT')
  }

  /** The address moves first, so replicas may meet a server that is still in recovery. */
  async promote(afterMs: number): Promise<void> {
    await this.#moveAddress('standby')
    await delay(afterMs)
    if ((await sql('standby', 'SELECT pg_promote()')) !== 't')
      throw new Error('the standby was not promoted')
  }

  async stop(): Promise<void> {
    await this.#moveAddress(undefined)
    for (const server of this.#running.values()) await server.stop()
  }

  #setUp(server: Server): PostgresOptions {
    const cwd = join(this.#folder, server)
    mkdirSync(cwd, { recursive: true })
    return {
      cwd,
      log: `${cwd}.log`,
      port: 5432,
      trusts: true,
      // With mmap, a killed server leaves nothing in /dev/shm.
      settings: ['listen_addresses=0.0.0.0', 'dynamic_shared_memory_type=mmap'],
      wrapper: wrapperOf(server),
      wrapperDropsRoot: true,
    }
  }

  async #moveAddress(server: Server | undefined): Promise<void> {
    if (this.#addressed !== undefined) await float(this.#addressed, 'delete')
    this.#addressed = server
    if (server !== undefined) await float(server, 'add')
    // This stands in for the gratuitous ARP of a failover manager.
    await command('ip', '-all', 'netns', 'exec', 'ip', 'neighbour', 'flush', 'to', FLOATING)
  }
}
