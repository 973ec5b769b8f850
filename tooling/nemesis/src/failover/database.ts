/** A real PostgreSQL primary with a default, asynchronous standby. One floating address follows the primary. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, closeSync, globSync, openSync, realpathSync, rmSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { command } from '../network/command.ts'
import { addressOf, LOOPBACK, onHost } from '../network/hosts.ts'
import { waitUntil } from './wait.ts'

/** The hosts of the servers, and their ports at the switch. */
export const SERVERS = { primary: 10, standby: 20 } as const
type Server = keyof typeof SERVERS

const FLOATING = addressOf(100, 'peers')
const urlAt = (host: string): string => `postgres://admin@${host}:5432/postgres`
export const STORE_URL: string = urlAt(FLOATING)

const folders = [...String(process.env['PATH']).split(delimiter), '/usr/lib/postgresql/*/bin']
const [initdb] = folders.flatMap((folder) => globSync(join(folder, 'initdb')))
export const hasPostgres: boolean = initdb !== undefined

/** PostgreSQL refuses to run as root, which each process of a run is. */
function commandLineOf(server: Server, program: string, ...args: string[]): [string, ...string[]] {
  const path = join(dirname(realpathSync(String(initdb))), program)
  const asUser = ['unshare', '--map-user=65534', '--map-group=65534', '--ipc']
  return [...onHost(server), ...asUser, path, ...args] as [string, ...string[]]
}

async function sql(server: Server, text: string): Promise<string> {
  return (await command(...commandLineOf(server, 'psql', '-XAtc', text, urlAt(LOOPBACK)))).trim()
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
  readonly #running = new Map<Server, ChildProcess>()
  #addressed: Server | undefined

  constructor(folder: string) {
    this.#folder = folder
  }

  async startPrimary(): Promise<void> {
    const primary = join(this.#folder, 'primary')
    const settings = ['-U', 'admin', '-A', 'trust', '--no-sync', '--no-locale', '-E', 'UTF8']
    await command(...commandLineOf('primary', 'initdb', '-D', primary, ...settings))
    appendFileSync(join(primary, 'pg_hba.conf'), 'host all,replication all samenet trust\n')
    await this.#serve('primary')
    await this.#moveAddress('primary')
  }

  async startStandby(): Promise<void> {
    const standby = join(this.#folder, 'standby')
    const source = ['-d', urlAt(addressOf(SERVERS.primary, 'peers')), '-c', 'fast']
    // Made on the primary's host, the backup does not pass the slow switch.
    await command(...commandLineOf('primary', 'pg_basebackup', '-D', standby, '-RN', ...source))
    await this.#serve('standby')
    const state = 'SELECT state, sync_state FROM pg_stat_replication'
    await waitUntil(
      'the standby streams asynchronously',
      async () => (await sql('primary', state)) === 'streaming|async',
    )
  }

  /** SIGQUIT ends all processes of the server at once, without a checkpoint. */
  async kill(server: Server): Promise<void> {
    const child = this.#running.get(server)
    if (child?.kill('SIGQUIT')) await once(child, 'exit')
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
    for (const server of this.#running.keys()) {
      await this.kill(server)
      rmSync(join(this.#folder, server), { recursive: true })
    }
  }

  async #serve(server: Server): Promise<void> {
    const data = join(this.#folder, server)
    // A killed server then leaves nothing in /dev/shm.
    const memory = '--dynamic_shared_memory_type=mmap'
    const [program, ...args] = commandLineOf(
      server,
      'postgres',
      '-D',
      data,
      '-h',
      '0.0.0.0',
      '-p',
      '5432',
      '-k',
      '',
      memory,
    )
    const log = openSync(`${data}.log`, 'a')
    this.#running.set(server, spawn(program, args, { stdio: ['ignore', log, log] }))
    closeSync(log)
    await waitUntil(`the ${server} answers`, () => sql(server, 'SELECT 1').catch(() => false))
  }

  async #moveAddress(server: Server | undefined): Promise<void> {
    if (this.#addressed !== undefined) await float(this.#addressed, 'delete')
    this.#addressed = server
    if (server !== undefined) await float(server, 'add')
    // This stands in for the gratuitous ARP of a failover manager.
    await command('ip', '-all', 'netns', 'exec', 'ip', 'neighbour', 'flush', 'to', FLOATING)
  }
}
