import { hasPostgres, serverFolder, startPostgres as startDatabase } from '@holdfast/servers'
import pg from 'pg'
import type { Use } from '../measure/lanes.ts'
import { NotMeasured } from '../measure/row.ts'
import { endingBy, type Server } from './server.ts'
import { makeTempDir } from './temp-dir.ts'

const USER = 'postgres'
const POOL = 16
const LOCK = { name: 'lock', text: 'select pg_advisory_lock($1)' }
const UNLOCK = { name: 'unlock', text: 'select pg_advisory_unlock($1)' }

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

function serverAt(port: number | string): pg.ClientConfig {
  return { host: '127.0.0.1', port: Number(port), user: USER, database: USER }
}

export async function connectToPostgres(port: number | string): Promise<pg.Client> {
  const client = new pg.Client(serverAt(port))
  // The benchmark ends the server while connections are open.
  client.on('error', () => undefined)
  await client.connect()
  return client
}

function locking(client: pg.ClientBase): Use {
  const run = (statement: pg.QueryConfig, key: number): Promise<unknown> =>
    client.query({ ...statement, values: [key] })
  return async (key, job) => {
    await run(LOCK, key)
    if (job !== undefined) await job()
    await run(UNLOCK, key)
  }
}

/** Advisory locks of one session, which is one connection. */
export async function openLocks(port: string): Promise<Use> {
  return locking(await connectToPostgres(port))
}

/** Advisory locks on a pool whose connections stay open. */
export async function openPool(port: string): Promise<Use> {
  const pool = new pg.Pool({ ...serverAt(port), max: POOL, idleTimeoutMillis: 0 })
  const all = await Promise.all(Array.from({ length: POOL }, () => pool.connect()))
  for (const client of all) client.release()
  return async (key, job) => {
    const client = await pool.connect()
    await locking(client)(key, job)
    client.release()
  }
}

/** Inserts a job and deletes it. The first connection creates the table, with its backlog. */
export async function openJobTable(
  port: string,
  { backlog = 0 }: { readonly backlog?: number },
): Promise<Use> {
  const client = await connectToPostgres(port)
  await client.query(`create table if not exists jobs (name, expires) as
      select 'waiting/' || n, now() from generate_series(1, ${backlog}) as n;
    create unique index if not exists jobs_name on jobs (name)`)
  const insert = { name: 'insert', text: "insert into jobs values ($1, now() + '1 hour')" }
  const remove = { name: 'delete', text: 'delete from jobs where name = $1' }
  return async (key) => {
    await client.query(insert, [`lane/${key}`])
    await client.query(remove, [`lane/${key}`])
  }
}
