import { hasPostgres, serverFolder, startPostgres as startDatabase } from '@holdfast/servers'
import pg from 'pg'
import type { Pair } from '../measure/lanes.ts'
import { NotMeasured } from '../measure/row.ts'
import { endingBy, type Server } from './server.ts'
import { makeTempDir } from './temp-dir.ts'

const USER = 'postgres'

export async function startPostgres(connectionsMax = 200): Promise<Server> {
  if (!hasPostgres) throw new NotMeasured('postgres is not installed')
  const { port, process, stop } = await startDatabase({
    role: USER,
    trusts: true,
    settings: [`max_connections=${connectionsMax}`],
    cwd: serverFolder(makeTempDir()),
    wrapper: endingBy('QUIT'),
  })
  return { port, pid: process.pid ?? 0, [Symbol.asyncDispose]: stop }
}

export interface PostgresLocks {
  lock(key: number): Promise<unknown>
  unlock(key: number): Promise<unknown>
}

export async function connectToPostgres(port: number): Promise<pg.Client> {
  const client = new pg.Client({ host: '127.0.0.1', port, user: USER, database: USER })
  // The benchmark ends the server while connections are open.
  client.on('error', () => undefined)
  await client.connect()
  return client
}

/** Advisory locks of one session, which is one connection. */
export async function openPostgresLocks(port: number): Promise<PostgresLocks> {
  const client = await connectToPostgres(port)
  const lock = { name: 'lock', text: 'select pg_advisory_lock($1)' }
  const unlock = { name: 'unlock', text: 'select pg_advisory_unlock($1)' }
  return {
    lock: (key) => client.query({ ...lock, values: [key] }),
    unlock: (key) => client.query({ ...unlock, values: [key] }),
  }
}

/** A job table with this backlog. The result inserts a job and deletes it, on one connection for each lane. */
export async function openJobTable(port: number, lanes: number, backlog: number): Promise<Pair> {
  const pool = await Promise.all(Array.from({ length: lanes }, () => connectToPostgres(port)))
  await pool[0]?.query(`create table jobs (name text primary key, expires timestamptz not null);
    insert into jobs select 'waiting/' || n, now() from generate_series(1, ${backlog}) as n`)
  const insert = { name: 'insert', text: "insert into jobs values ($1, now() + '1 hour')" }
  const remove = { name: 'delete', text: 'delete from jobs where name = $1' }
  let last = 0
  return async (lane) => {
    last += 1
    const [client, values] = [pool[lane] as pg.Client, [`order/${last}`]]
    await client.query(insert, values)
    await client.query(remove, values)
  }
}
