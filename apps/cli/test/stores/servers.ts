/** Real stores on loopback, which end with the test that started them. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  appendFileSync,
  chownSync,
  globSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { request } from 'node:https'
import { connect, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { json } from 'node:stream/consumers'
import getPort from 'get-port'
import { expect, onTestFinished, test } from 'vitest'
import { isOnDemand } from '../support/running.ts'

const folders = [
  ...String(process.env['PATH']).split(delimiter),
  '/usr/lib/postgresql/*/bin',
  '/usr/sbin',
]
export const find = (name: string): string | undefined =>
  folders.flatMap((folder) => globSync(join(folder, name)))[0]
/** A trial of `pnpm stores`, which is skipped without these programs. */
export const needs = (...programs: string[]) => test.runIf(isOnDemand && programs.every(find))
/** PostgreSQL and PgBouncer refuse to run as root. */
const user = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : undefined

export function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-store-'))
  if (user) chownSync(folder, user.uid, user.gid)
  onTestFinished(() => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }))
  return folder
}

/** A program that a test can kill, freeze and start again. */
class Server {
  readonly #spawn: () => ChildProcess
  #child: ChildProcess | undefined

  constructor(program: string, args: readonly string[], options: object) {
    this.#spawn = () => spawn(program, args, { ...options, stdio: 'ignore' })
    this.start()
    onTestFinished(() => this.kill())
  }

  start(): void {
    if (this.#child?.exitCode !== null) this.#child = this.#spawn()
  }

  /** Signals the program and its own processes. */
  signal(signal: NodeJS.Signals): void {
    const { pid, exitCode } = this.#child ?? {}
    if (pid === undefined || exitCode !== null) return
    process.kill(pid, 'SIGSTOP')
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g) ?? []
    for (const one of [...children, pid]) process.kill(Number(one), signal)
  }

  async kill(): Promise<void> {
    const child = this.#child
    this.signal('SIGKILL')
    this.#child = undefined
    if (child?.exitCode === null) await once(child, 'exit')
  }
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

export const urlAt = (port: number): string => `postgres://admin@127.0.0.1:${port}/postgres`

export async function startPostgres() {
  const cwd = newFolder()
  const bin = dirname(realpathSync(find('initdb')))
  const run = (name: string, ...args: string[]) =>
    String(execFileSync(join(bin, name), args, { cwd, ...user, stdio: 'pipe' })).trim()
  const serve = async (data: string) => {
    const port = await getPort()
    const args = ['-D', data, '-p', String(port), '-h', '127.0.0.1', '-k', '']
    const server = new Server(join(bin, 'postgres'), args, { cwd, ...user })
    const sql = (text: string, url = urlAt(port)) => run('psql', '-XAt', '-c', text, url)
    const restart = async () => {
      // The first attempt fails while the system has not reaped the processes of a killed server.
      await expect.poll(() => server.start() ?? sql('SELECT 1'), { interval: 200 }).toBe('1')
    }
    await restart()
    return { port, server, sql, restart }
  }
  run(
    'initdb',
    '-D',
    'primary',
    '-U',
    'admin',
    '-A',
    'trust',
    '--no-sync',
    '--no-locale',
    '-E',
    'UTF8',
  )
  const primary = await serve('primary')
  return {
    ...primary,
    /** Runs a program of PostgreSQL, such as `pg_dump`. */
    run,
    /** Adds a synchronous standby. */
    async addStandby() {
      run(
        'pg_basebackup',
        '-D',
        'standby',
        '-R',
        '-c',
        'fast',
        '--no-sync',
        '-d',
        urlAt(primary.port),
      )
      const standby = await serve('standby')
      appendFileSync(join(cwd, 'primary/postgresql.conf'), "synchronous_standby_names = '*'\n")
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
  return { port, server: new Server(find('pgbouncer'), ['pgbouncer.ini'], { cwd, ...user }) }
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
  const servers = places.map(({ name, host, peer }) => {
    const urls = [
      '--listen-client-urls',
      `https://${host}`,
      '--advertise-client-urls',
      `https://${host}`,
      ...ETCD_TLS.split(' '),
      '--listen-peer-urls',
      peer,
      '--initial-advertise-peer-urls',
      peer,
    ]
    const all = places.map((one) => `${one.name}=${one.peer}`).join()
    return new Server(find('etcd'), ['--name', name, ...urls, '--initial-cluster', all], { cwd })
  })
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
    async leader(): Promise<Server> {
      const look = () => Promise.all(places.map(leads))
      await expect.poll(look).toContain(true)
      return servers[(await look()).indexOf(true)] ?? this.leader()
    },
  }
}
