import { execFileSync } from 'node:child_process'
import { dirname, join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import pg from 'pg'
import type { Pair } from '../measure/lanes.ts'
import { asUser, findProgram, type Server, startServer } from './server.ts'

const USER = 'postgres'
const CANNOT_CONNECT_NOW = '57P03'

export function startPostgres(connectionsMax = 200): Promise<Server> {
  const program = findProgram('postgres', '/usr/lib/postgresql/*/bin/postgres')
  const initdb = findProgram('initdb', join(dirname(program), 'initdb'))
  // PostgreSQL refuses to run as root.
  const user = process.getuid?.() === 0 ? USER : undefined
  return startServer({
    program,
    endWith: 'SIGQUIT',
    ...(user === undefined ? {} : { user }),
    prepare(folder) {
      const create = [initdb, '-D', join(folder, 'data'), '-U', USER, '-A', 'trust', '--no-sync']
      execFileSync('setpriv', [...asUser(user), ...create], { stdio: 'ignore', cwd: folder })
    },
    args: (port, folder) => [
      ...['-D', join(folder, 'data'), '-p', String(port), '-k', folder],
      ...['-c', 'listen_addresses=127.0.0.1', '-c', `max_connections=${connectionsMax}`],
    ],
  })
}

export interface PostgresLocks {
  lock(key: number): Promise<unknown>
  unlock(key: number): Promise<unknown>
}

/** The server listens a moment before it accepts sessions. */
async function connect(port: number): Promise<pg.Client> {
  const client = new pg.Client({ host: '127.0.0.1', port, user: USER, database: USER })
  // The benchmark ends the server while connections are open.
  client.on('error', () => undefined)
  try {
    await client.connect()
    return client
  } catch (error) {
    if ((error as pg.DatabaseError).code !== CANNOT_CONNECT_NOW) throw error
    await delay(100)
    return await connect(port)
  }
}

/** Advisory locks of one session, which is one connection. */
export async function openPostgresLocks(port: number): Promise<PostgresLocks> {
  const client = await connect(port)
  const lock = { name: 'lock', text: 'select pg_advisory_lock($1)' }
  const unlock = { name: 'unlock', text: 'select pg_advisory_unlock($1)' }
  return {
    lock: (key) => client.query({ ...lock, values: [key] }),
    unlock: (key) => client.query({ ...unlock, values: [key] }),
  }
}

/** A job table with this backlog. The result inserts a job and deletes it, on one connection for each lane. */
export async function openJobTable(port: number, lanes: number, backlog: number): Promise<Pair> {
  const pool = await Promise.all(Array.from({ length: lanes }, () => connect(port)))
  await pool[0]?.query(`create table jobs (name text primary key, expires timestamptz not null);
    insert into jobs select 'waiting/' || n, now() from generate_series(1, ${backlog}) as n`)
  const insert = { name: 'insert', text: "insert into jobs values ($1, now() + '1 hour')" }
  const remove = { name: 'delete', text: 'delete from jobs where name = $1' }
  let last = 0
  return async (lane) => {
    last += 1
    const [client, values] = [pool[lane] as pg.Client, [`order/${last}`]]
    await client.query({ ...insert, values })
    await client.query({ ...remove, values })
  }
}
