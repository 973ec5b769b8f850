/** Real stores on loopback, which end with the test that started them. */
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { request } from 'node:https'
import { connect, createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import {
  findProgram,
  type Postgres,
  postgresProgram,
  ServerProcess,
  serverFolder,
  serverUser,
  startPostgres as startDatabase,
  startEtcd,
} from '@holdfast/servers'
import getPort from 'get-port'
import { expect, onTestFinished, test } from 'vitest'

export const find = findProgram
/** A test that is skipped without these programs. */
export const needs = (...programs: string[]) => test.runIf(programs.every(find))

export function newFolder(): string {
  const folder = serverFolder()
  onTestFinished(() => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }))
  return folder
}

function ofTest(server: ServerProcess): ServerProcess {
  onTestFinished(() => server.kill())
  return server
}

/** An address that follows the primary, as that of a managed database does. Without a target it drops all connections. */
export async function startProxy(first: number) {
  let target: number | undefined = first
  const sockets = new Set<Socket>()
  const server = createServer((near) => {
    if (target === undefined) return near.destroy()
    const far = connect(target, '127.0.0.1')
    for (const [one, other] of [
      [near, far],
      [far, near],
    ]) {
      sockets.add(one)
      one
        .on('error', () => undefined)
        .on('close', () => sockets.delete(one) && other.destroy())
        .pipe(other)
    }
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const leadTo = (port: number | undefined): void => {
    target = port
    for (const socket of sockets) socket.destroy()
  }
  onTestFinished(() => {
    leadTo(undefined)
    server.close()
  })
  return { port: server.address().port as number, leadTo }
}

/** A path to a server. Once it is slowed, each packet to the server is that late, also those of a login. */
export async function startSlowPath(target: number) {
  let lateMs = 0
  const server = createServer((near) => {
    const far = connect(target, '127.0.0.1')
    near.on('data', (bytes) => setTimeout(() => far.write(bytes), lateMs))
    near.on('error', () => undefined).on('close', () => setTimeout(() => far.destroy(), lateMs))
    far
      .on('error', () => undefined)
      .on('close', () => near.destroy())
      .pipe(near)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  const slowBy = (ms: number): void => {
    lateMs = ms
  }
  return { port: server.address().port as number, slowBy }
}

export const urlAt = (port: number): string => `postgres://admin@127.0.0.1:${port}/postgres`

function withTools({ cwd, port, process: server, resume }: Postgres) {
  /** Runs a program of PostgreSQL, such as `pg_dump`. */
  const run = (name: string, ...args: string[]) =>
    String(execFileSync(postgresProgram(name), args, { cwd, ...serverUser, stdio: 'pipe' })).trim()
  const sql = (text: string, url = urlAt(port)) => run('psql', '-XAt', '-c', text, url)
  return { port, server: ofTest(server), run, sql, restart: resume }
}

export async function startPostgres() {
  const cwd = newFolder()
  const database = await startDatabase({ cwd, trusts: true })
  const primary = withTools(database)
  return {
    ...primary,
    /** Adds a synchronous standby. */
    async addStandby() {
      const standby = withTools(await database.startStandby({ cwd: newFolder() }))
      appendFileSync(join(cwd, 'data/postgresql.conf'), "synchronous_standby_names = '*'\n")
      primary.sql('SELECT pg_reload_conf()')
      await expect
        .poll(() => primary.sql('SELECT sync_state FROM pg_stat_replication'))
        .toBe('sync')
      return standby
    },
  }
}

/** PgBouncer in transaction mode, with two connections for all its clients. */
export async function startPgBouncer(behind: number) {
  const [cwd, port] = [newFolder(), await getPort()]
  writeFileSync(join(cwd, 'users'), '"admin" ""\n')
  writeFileSync(
    join(cwd, 'pgbouncer.ini'),
    `[databases]\npostgres = host=127.0.0.1 port=${behind}\n[pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = ${port}\n` +
      'unix_socket_dir =\nauth_type = trust\nauth_file = users\npool_mode = transaction\ndefault_pool_size = 2\nserver_login_retry = 1\n',
  )
  const server = new ServerProcess([find('pgbouncer'), 'pgbouncer.ini'], { cwd, ...serverUser })
  return { port, server: ofTest(server) }
}

/** Fills the two connections of that PgBouncer, so that each other transaction waits about that long. */
export function overload(port: number, waitMs: number): void {
  const cwd = newFolder()
  writeFileSync(join(cwd, 'sleep.sql'), 'SELECT pg_sleep(0.25)')
  const flags = `-n -f sleep.sql -T 600 -c ${2 * Math.round(waitMs / 250)}`.split(' ')
  ofTest(new ServerProcess([postgresProgram('pgbench'), ...flags, urlAt(port)], { cwd }))
}

/** Certificates for a server at 127.0.0.1 and for a client, of one authority. */
function certify(cwd: string): void {
  for (const name of ['ca', 'server', 'client']) {
    const signed = '-CA ca.pem -CAkey ca.key -addext basicConstraints=CA:FALSE'
    const line = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /O=${name} -keyout ${name}.key -out ${name}.pem
      -addext subjectAltName=IP:127.0.0.1 ${name === 'ca' ? '' : signed}`
    execFileSync('openssl', line.trim().split(/\s+/), { cwd, stdio: 'ignore' })
  }
}

const ETCD_TLS =
  '--client-cert-auth --trusted-ca-file ca.pem --cert-file server.pem --key-file server.key'

/** Servers of etcd that speak TLS, and demand a certificate. */
export async function startEtcdCluster(names = ['e1', 'e2', 'e3']) {
  const cwd = newFolder()
  certify(cwd)
  const newHost = async () => `127.0.0.1:${await getPort()}`
  const places = await Promise.all(
    names.map(async (name) => ({
      name,
      host: await newHost(),
      peer: `http://${await newHost()}`,
    })),
  )
  const peers = Object.fromEntries(places.map(({ name, peer }) => [name, peer]))
  const servers = places.map(({ name, host }) =>
    ofTest(startEtcd({ cwd, name, url: `https://${host}`, peers, flags: ETCD_TLS.split(' ') })),
  )
  const files = { ca: 'ca.pem', cert: 'client.pem', key: 'client.key' }
  const paths = Object.entries(files).map(([key, file]) => [key, join(cwd, file)])
  const tls = Object.fromEntries(paths.map(([key, path]) => [key, readFileSync(path)]))
  const call = async (path: string, body = {}, { host } = places[0]) => {
    const asking = request(`https://${host}/v3/${path}`, { method: 'POST', agent: false, ...tls })
    const [answer] = await once(asking.end(JSON.stringify(body)), 'response')
    return await json(answer)
  }
  const leads = async (place) => {
    const { header, leader } = await call('maintenance/status', {}, place)
    return header.member_id === leader
  }
  await expect.poll(() => call('kv/range', { key: 'AA==' })).toHaveProperty('header')
  return {
    url: `etcds://${places.map(({ host }) => host).join()}?${new URLSearchParams(paths)}`,
    call,
    servers,
    async leader(): Promise<ServerProcess> {
      const look = () => Promise.all(places.map(leads))
      await expect.poll(look).toContain(true)
      return servers[(await look()).indexOf(true)] ?? this.leader()
    },
  }
}
