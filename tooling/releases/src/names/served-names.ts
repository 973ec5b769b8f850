/** Starts one node of a built checkout, and reads its routes, its metrics and the fields of `--json`. */
import { execFile, spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import { promisify } from 'node:util'
import { commandOf, importFrom } from '../checkout/checkout.ts'
import { matchesInCode } from './declared-names.ts'
import type { Names } from './names.ts'

/** The commands that answer with one object. The lock `held` is held meanwhile. */
const QUERY_COMMANDS = ['members', 'locks', 'status', 'sessions', 'show held', 'why held']
/** The node gets those of these flags that its release has. */
const FLAGS = [
  '--name=n1',
  '--port=0',
  '--http-port=0',
  '--log=json',
  '--quick-start',
  '--skip-rehearsal',
]

interface Client {
  connect(address: string, options: object): Promise<Cluster>
}

interface Cluster extends AsyncDisposable {
  lockspace(name: string): { acquire(name: string): Promise<unknown> }
}

export async function servedNames(root: string, declared: Names): Promise<Names> {
  const has = (group: string, word = ''): boolean =>
    declared[`words of ${group}`]?.includes(word.replace(/=.*/, '=')) === true
  using folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-releases-'))
  const token = randomUUID()
  const env = { HOLDFAST_CLIENT_TOKEN: token, XDG_RUNTIME_DIR: folder.path }
  const command = commandOf(root)
  const flags = FLAGS.filter((flag) => has('holdfast node', flag))
  const args = [command, 'node', ...flags, '--end-with-stdin', `--data-dir=${folder.path}/n1`]
  const node = spawn(process.execPath, args, { env, stdio: ['pipe', 'pipe', 'inherit'] })
  const ended = once(node, 'exit')
  try {
    const { ws, http } = await addressesIn(node.stdout)
    await using cluster = await (await importFrom<Client>(root, 'client')).connect(ws, { token })
    await cluster.lockspace('default').acquire('held')
    const names = http === undefined ? {} : await namesOverHttp(root, http)
    for (const query of QUERY_COMMANDS.map((text) => text.split(' '))) {
      if (!has('holdfast', query[0])) continue
      const call = [command, ...query, '--json', `--address=${ws}`]
      const { stdout } = await promisify(execFile)(process.execPath, call, { env })
      names[`fields of holdfast ${query[0]} --json`] = fieldsOf(JSON.parse(stdout), '')
    }
    return names
  } finally {
    node.kill()
    await ended
  }
}

async function addressesIn(log: Readable): Promise<{ ws: string; http: string | undefined }> {
  const addresses: Record<string, string> = {}
  for await (const line of createInterface(log)) {
    const { event, address } = JSON.parse(line)
    addresses[event] = address
    if (event !== 'recovered') continue
    log.resume()
    return { ws: addresses['started'] ?? '', http: addresses['http-started'] }
  }
  throw new Error('the node has ended before it could grant a lock')
}

/** Tries every string literal that looks like a path as an HTTP route. */
async function namesOverHttp(root: string, address: string): Promise<Names> {
  const routes: string[] = []
  for (const path of matchesInCode(root, /(?<=['"])(\/[a-z][\w.-]*)+(?=['"])/g)) {
    const response = await fetch(address + path)
    await response.arrayBuffer()
    if (response.status !== 404) routes.push(path)
  }
  const text = await (await fetch(`${address}/metrics`)).text()
  const types = [...text.matchAll(/^# TYPE (holdfast_\w+) (\w+)$/gm)].map(
    ([, name, type]) => `${name}=${type}`,
  )
  const labels = [...text.matchAll(/^(holdfast_\w+)\{(.*)\}/gm)].flatMap(([, name, all = '']) =>
    [...all.matchAll(/(\w+)="/g)].map(([, key]) => `${name}{${key}}`),
  )
  return { routes, metrics: [...types, ...labels] }
}

function fieldsOf(value: unknown, path: string): readonly string[] {
  if (Array.isArray(value)) return [path, ...value.flatMap((item) => fieldsOf(item, `${path}[]`))]
  if (typeof value !== 'object' || value === null) return [`${path}=${typeof value}`]
  return Object.entries(value).flatMap(([key, member]) => fieldsOf(member, `${path}.${key}`))
}
