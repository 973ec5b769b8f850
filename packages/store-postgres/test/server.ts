/** One PostgreSQL on loopback, with its data in a temporary folder. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chownSync, globSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import getPort from 'get-port'
import pg from 'pg'

const folders = [...String(process.env['PATH']).split(delimiter), '/usr/lib/postgresql/*/bin']
const [initdb] = folders.flatMap((folder) => globSync(join(folder, 'initdb')))
export const hasPostgres = initdb !== undefined
/** A link on PATH leads to the folder with all programs of that version. */
export const programOf = (name: string) => join(dirname(realpathSync(initdb)), name)
export const PASSWORD = 'p@ss/w0rd'
/** PostgreSQL refuses to run as root. */
export const user = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : undefined

export type Server = Awaited<ReturnType<typeof startServer>>

/** `prepare` may change the folder `data` before the server starts. */
export async function startServer(prepare?: (data: string) => void) {
  const cwd = newFolder()
  writeFileSync(join(cwd, 'password'), PASSWORD)
  const made = [
    '-D',
    'data',
    '-U',
    'admin',
    '-A',
    'scram-sha-256',
    '--pwfile=password',
    '--no-sync',
    '--no-locale',
    '-E',
    'UTF8',
  ]
  execFileSync(initdb, made, { cwd, ...user })
  prepare?.(join(cwd, 'data'))
  return await serve(cwd)
}

/** A standby in its default configuration, which is asynchronous. */
export async function startStandby(primary: Server) {
  const cwd = newFolder()
  const args = ['-D', 'data', '-R', '-c', 'fast', '--no-sync', '-d', primary.urlOf()]
  execFileSync(programOf('pg_basebackup'), args, { cwd, ...user })
  return await serve(cwd)
}

function newFolder(): string {
  const cwd = mkdtempSync(join(tmpdir(), 'holdfast-postgres-'))
  if (user) chownSync(cwd, user.uid, user.gid)
  return cwd
}

async function serve(cwd: string) {
  const port = await getPort()
  const urlOf = (role = 'admin', password = PASSWORD, database = 'postgres') =>
    `postgres://${role}:${encodeURIComponent(password)}@127.0.0.1:${port}/${database}`
  const sql = async (text: string, url = urlOf()) => {
    const client = new pg.Client(url)
    await client.connect()
    return (await client.query(text).finally(() => client.end())).rows
  }
  const start = async () => {
    const args = ['-D', 'data', '-p', String(port), '-h', '127.0.0.1', '-k', '']
    const child = spawn(programOf('postgres'), args, { cwd, ...user, stdio: 'ignore' })
    while (child.exitCode === null && !(await sql('SELECT 1').catch(() => false))) await delay(50)
    return child
  }
  let server = await start()
  /** SIGQUIT ends the server without a checkpoint. */
  const kill = (signal: NodeJS.Signals = 'SIGQUIT') => server.kill(signal) && once(server, 'exit')
  return {
    urlOf,
    sql,
    port,
    cwd,
    /** Waits until new connections have the setting. */
    async configure(setting: string, value: string) {
      await sql(`ALTER SYSTEM SET ${setting} = '${value}'`)
      await sql('SELECT pg_reload_conf()')
      while ((await sql(`SHOW ${setting}`))[0][setting] !== value) await delay(50)
      // The checkpointer reads a setting later, and only then do commits wait for a standby.
      await sql('CHECKPOINT')
    },
    async crash() {
      await kill()
      server = await start()
    },
    async restart() {
      await kill('SIGINT')
      server = await start()
    },
    async stop() {
      await kill()
      rmSync(cwd, { recursive: true })
    },
  }
}
