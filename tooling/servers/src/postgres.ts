import { execFile } from 'node:child_process'
import { realpathSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { promisify } from 'node:util'
import getPort from 'get-port'
import pg from 'pg'
import { findProgram, serverFolder, serverUser } from './machine.ts'
import { ServerProcess } from './server-process.ts'

export interface PostgresOptions {
  /** The superuser. Default: `admin`. */
  readonly role?: string
  /** Lets each role in without a password. Otherwise the superuser has `PASSWORD`. */
  readonly trusts?: boolean
  /** May change the data folder before the server starts. */
  readonly prepare?: (data: string) => void
  /** Default: a free one. */
  readonly port?: number
  /** Each as `name=value`. By default the server listens only on 127.0.0.1. */
  readonly settings?: readonly string[]
  /** An empty folder that the server may write. Default: a temporary one. */
  readonly cwd?: string
  readonly log?: string
  /** A command that runs each program, such as `nsenter`. */
  readonly wrapper?: readonly string[]
  /** True when the wrapper itself changes from root to another user. */
  readonly wrapperDropsRoot?: boolean
}

export interface Postgres {
  readonly port: number
  readonly cwd: string
  readonly process: ServerProcess
  urlOf(role?: string, password?: string, database?: string): string
  sql(text: string, url?: string): Promise<pg.QueryResultRow[]>
  /** Waits until new connections have the setting. */
  configure(setting: string, value: string): Promise<void>
  /** An asynchronous standby, which reaches this server at `url`. */
  startStandby(options?: PostgresOptions, url?: string): Promise<Postgres>
  /** Starts a server that was killed. */
  resume(): Promise<void>
  /** Restarts without a checkpoint. */
  crash(): Promise<void>
  restart(): Promise<void>
  /** Also removes `cwd`. */
  stop(): Promise<void>
}

type Setup = PostgresOptions & { readonly cwd: string; readonly role: string }

export const PASSWORD = 'p@ss/w0rd'
const initdb = findProgram('initdb')
export const hasPostgres: boolean = initdb !== undefined

/** A link on the PATH leads to the folder with all programs of that version. */
export function postgresProgram(name: string): string {
  if (initdb === undefined) throw new Error('PostgreSQL is not installed: put initdb on the PATH')
  return join(dirname(realpathSync(initdb)), name)
}

export async function startPostgres(options: PostgresOptions = {}): Promise<Postgres> {
  const setup = { role: 'admin', ...options, cwd: options.cwd ?? serverFolder() }
  writeFileSync(join(setup.cwd, 'password'), PASSWORD)
  const login = setup.trusts ? ['-A', 'trust'] : ['-A', 'scram-sha-256', '--pwfile=password']
  const format = ['--no-sync', '--no-locale', '-E', 'UTF8']
  await run(setup, 'initdb', '-D', 'data', '-U', setup.role, ...login, ...format)
  return await serve(setup)
}

const commandOf = ({ wrapper = [] }: Setup, name: string) => [...wrapper, postgresProgram(name)]
const placeOf = ({ cwd, wrapperDropsRoot }: Setup) => ({
  cwd,
  ...(!wrapperDropsRoot && serverUser),
})

function run(setup: Setup, name: string, ...args: string[]): Promise<unknown> {
  const [program = '', ...first] = commandOf(setup, name)
  return promisify(execFile)(program, [...first, ...args], placeOf(setup))
}

async function serve(setup: Setup): Promise<Postgres> {
  const { cwd, role, trusts = false, port = await getPort(), settings = [], log } = setup
  setup.prepare?.(join(cwd, 'data'))
  const address = ['-h', '127.0.0.1', '-p', String(port)]
  const flags = settings.map((setting) => `--${setting}`)
  const command = [...commandOf(setup, 'postgres'), '-D', 'data', '-k', '', ...address, ...flags]
  const server = new ServerProcess(command, { ...placeOf(setup), log })
  const isReady = () => run(setup, 'pg_isready', ...address, '-U', role, '-d', 'postgres')
  await server.until(isReady)

  const urlOf = (user = role, password = PASSWORD, database = 'postgres'): string => {
    const login = trusts ? user : `${user}:${encodeURIComponent(password)}`
    return `postgres://${login}@127.0.0.1:${port}/${database}`
  }
  // A start fails while the system has not reaped the processes of a killed server.
  const resume = () => server.until(isReady, { restarts: true })
  return {
    port,
    cwd,
    process: server,
    urlOf,
    sql: (text, url = urlOf()) => query(url, text),
    configure: (setting, value) => configure(urlOf(), setting, value),
    async startStandby(options = {}, url = urlOf()) {
      const standby = { role, trusts, ...options, cwd: options.cwd ?? serverFolder() }
      const data = join(standby.cwd, 'data')
      await run(setup, 'pg_basebackup', '-D', data, '-R', '-c', 'fast', '--no-sync', '-d', url)
      return await serve(standby)
    },
    resume,
    crash: () => server.kill('SIGQUIT').then(resume),
    restart: () => server.kill('SIGINT').then(resume),
    async stop() {
      await server.kill('SIGQUIT')
      rmSync(cwd, { recursive: true, force: true, maxRetries: 5 })
    },
  }
}

async function query(url: string, text: string): Promise<pg.QueryResultRow[]> {
  const client = new pg.Client(url)
  await client.connect()
  return (await client.query(text).finally(() => client.end())).rows
}

async function configure(url: string, setting: string, value: string): Promise<void> {
  await query(url, `ALTER SYSTEM SET ${setting} = '${value}'`)
  await query(url, 'SELECT pg_reload_conf()')
  while ((await query(url, `SHOW ${setting}`))[0]?.[setting] !== value) await delay(50)
  // The checkpointer reads a setting later, and only then do commits wait for a standby.
  await query(url, 'CHECKPOINT')
}
