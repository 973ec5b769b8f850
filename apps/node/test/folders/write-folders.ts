/**
 * Lets a release write the data folders that `old-folders.test.ts` opens. Run it once for each release, on Linux:
 *
 *     unshare --map-root-user --net --uts sh -c \
 *       'ip link set lo up && hostname host && node -C @holdfast/source write-folders.ts CHECKOUT COMMIT'
 *
 * The namespaces free the usual ports, and keep the name of the machine out of the folders.
 */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { globSync, rmSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type * as Client from '@holdfast/client'

const [checkout = '', release = ''] = process.argv.slice(2)
const main = resolve(checkout, 'apps/cli/src/main.ts')
const { connect }: typeof Client = await import(resolve(checkout, 'packages/client/src/index.ts'))

function holdfast(...words: string[]): ChildProcess {
  return spawn(process.execPath, [...process.execArgv, main, ...words], {
    detached: true,
    stdio: 'ignore',
  })
}

function nodes(folder: string, names: readonly string[]): ChildProcess[] {
  const all = names.map((name, at) => `${name}=ws://127.0.0.1:${7_400 + at}`)
  return names.map((name, at) => {
    const peers = ['--peers', all.toSpliced(at, 1).join(), '--peer-token', 'a-token-for-the-peers']
    const own = ['--name', name, '--port', `${7_400 + at}`, '--data-dir', join(folder, name)]
    return holdfast('node', ...own, ...(names.length > 1 ? peers : []))
  })
}

const starts = {
  one: (folder: string) => nodes(folder, ['n1']),
  three: (folder: string) => nodes(folder, ['n1', 'n2', 'n3']),
  up: (folder: string) => [holdfast('up', '--data', folder, '--timing', 'fast')],
}

/** Leaves an orphan, and returns its fencing token. */
async function leaveOrphan(): Promise<string> {
  const cluster = await connect('ws://127.0.0.1:7400', { name: 'writer' }).catch(() => undefined)
  if (cluster === undefined) return delay(500).then(leaveOrphan)
  const space = cluster.lockspace('old')
  const lock = await space.acquire('orphan', { persistent: true, useValue: true })
  await lock.convert('EX', { value: Uint8Array.of(1, 2, 3) })
  const { token } = lock
  await cluster.close()
  return `${token}`
}

/** `holdfast up` has the nodes as its children. */
function withChildren({ pid }: ChildProcess): number[] {
  const listed = execFileSync('cat', [`/proc/${pid}/task/${pid}/children`], { encoding: 'utf8' })
  return `${listed}${pid}`.split(' ').map(Number)
}

for (const [kind, start] of Object.entries(starts)) {
  for (const end of ['stopped', 'killed']) {
    const folder = join(import.meta.dirname, release, `${kind}-${end}`)
    rmSync(folder, { recursive: true, force: true })
    const children = start(folder)
    const token = await leaveOrphan()
    const ended = Promise.all(children.map((child) => once(child, 'exit')))
    if (end === 'stopped') for (const child of children) child.kill('SIGTERM')
    else for (const pid of children.flatMap(withChildren)) process.kill(pid, 'SIGKILL')
    await ended
    // Git keeps no sockets.
    for (const socket of globSync('**/*.sock', { cwd: folder })) rmSync(join(folder, socket))
    writeFileSync(join(folder, 'last-fencing-token'), `${token}\n`)
  }
}
