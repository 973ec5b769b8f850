/** One PostgreSQL on loopback, with its data in a temporary folder. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chownSync, globSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import getPort from 'get-port'
import pg from 'pg'

const folders = ['/usr/lib/postgresql/*/bin', ...String(process.env['PATH']).split(delimiter)]
const [initdb] = folders.flatMap((folder) => globSync(join(folder, 'initdb')))
export const hasPostgres = initdb !== undefined
export const PASSWORD = 'p@ss/w0rd'
/** PostgreSQL refuses to run as root. */
const user = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : undefined

export async function startServer() {
  const cwd = mkdtempSync(join(tmpdir(), 'holdfast-postgres-'))
  if (user) chownSync(cwd, user.uid, user.gid)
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
  const port = await getPort()
  const urlOf = (role = 'admin', password = PASSWORD) =>
    `postgres://${role}:${encodeURIComponent(password)}@127.0.0.1:${port}/postgres`
  const sql = async (text: string) => {
    const client = new pg.Client(urlOf())
    await client.connect()
    return (await client.query(text).finally(() => client.end())).rows
  }
  const start = async () => {
    const args = ['-D', 'data', '-p', String(port), '-h', '127.0.0.1', '-k', '']
    const child = spawn(join(dirname(initdb), 'postgres'), args, { cwd, ...user, stdio: 'ignore' })
    while (child.exitCode === null && !(await sql('SELECT 1').catch(() => false))) await delay(50)
    return child
  }
  let server = await start()
  /** SIGQUIT ends the server without a checkpoint. */
  const kill = () => server.kill('SIGQUIT') && once(server, 'exit')
  return {
    urlOf,
    sql,
    async crash() {
      await kill()
      server = await start()
    },
    async stop() {
      await kill()
      rmSync(cwd, { recursive: true })
    },
  }
}
