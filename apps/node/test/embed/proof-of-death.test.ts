// @module-tag extended
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { TIMING_DEFAULT } from '@holdfast/membership'
import { sqlite } from '@holdfast/store-sqlite'
import { expect, onTestFinished, test } from 'vitest'
import { embed } from '../../src/index.ts'
import { folderOfTest } from '../support/folder.ts'

/** No test outlasts this outage time, so a grant shows that nobody has waited for it. */
const OPTIONS = { outageMs: 3_600_000, aloneMs: 3_600_000, quickStart: true, listen: { port: 0 } }
const PATIENT = { timeout: 90_000 }
const CONTAINER = ['unshare', '-r', '--pid', '--mount', '--kill-child']
/** A network namespace of its own hides the socket marker. */
const POD = [...CONTAINER, '--net', 'sh', '-ec', 'ip link set lo up; exec "$@"', 'sh']
const NO_NAMESPACES = 'needs unshare, ip and the right to create namespaces'
const lacksNamespaces = spawnSync('env', [...POD, 'true']).status !== 0

const newFile = async () => join(await folderOfTest(), 'holdfast.db')

/** By default each replica has its own temporary directory, so no PID file proves its death. */
async function startReplica(prefix: readonly string[], options: object, tmp?: string) {
  const script = join(import.meta.dirname, 'mortal-replica.ts')
  const node = [process.execPath, '--conditions=@holdfast/source', script]
  const args = [...prefix, ...node, JSON.stringify({ ...OPTIONS, ...options })]
  const child = spawn('env', [`TMPDIR=${tmp ?? (await folderOfTest())}`, ...args])
  onTestFinished(() => void child.kill('SIGKILL'))
  const closed = once(child, 'close')
  let said = ''
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (data) => {
      said += data
    })
  await expect.poll(() => said, PATIENT).toContain('holds')
  return async (how: 'exit' | 'throw' | 'kill') => {
    if (how === 'kill') child.kill('SIGKILL')
    else child.stdin.write(how)
    const [code] = await closed
    return { code, wasLost: said.includes('lost true') }
  }
}

async function startHere(file: string, more = {}) {
  const cluster = await embed({
    ...OPTIONS,
    store: sqlite(file),
    thread: false,
    ...more,
    onEvent: () => undefined,
  })
  onTestFinished(() => cluster.embedded.close())
  return cluster.lockspace('shop')
}

test.for([
  ['a pod that exits', POD, 'exit', { code: 3, wasLost: true }],
  ['a pod that throws', POD, 'throw', { code: 1, wasLost: true }],
] as const)('nobody waits for %s', PATIENT, async ([, prefix, how, outcome], { skip }) => {
  skip(lacksNamespaces, NO_NAMESPACES)
  const file = await newFile()
  const end = await startReplica(prefix, { file })
  expect(await end(how)).toEqual(outcome)
  await (await startHere(file)).acquire('order')
})

test('nobody waits for a container that is killed, however often', async ({ skip }) => {
  skip(lacksNamespaces, NO_NAMESPACES)
  const [file, tmp] = [await newFile(), await folderOfTest()]
  for (let start = 0; start < 3; start += 1) {
    const end = await startReplica(CONTAINER, { file }, tmp)
    expect(await end('kill')).toEqual({ code: null, wasLost: false })
  }
})

test('a process exits although its store does not answer', PATIENT, async () => {
  const file = await newFile()
  const end = await startReplica([], { file })
  using database = new DatabaseSync(file, { timeout: PATIENT.timeout })
  database.exec('BEGIN EXCLUSIVE')
  expect(await end('exit')).toEqual({ code: 3, wasLost: true })
})

test('a node without a thread, and one on a custom store, tell their peer', PATIENT, async () => {
  const file = await newFile()
  const shop = await startHere(file)
  await shop.acquire('first')
  const kinds = [{ thread: false }, { isCustom: true }]
  const ends = await Promise.all(kinds.map((kind) => startReplica([], { file, ...kind })))
  const outcomes = await Promise.all(ends.map((end) => end('exit')))
  expect(outcomes).toEqual(kinds.map(() => ({ code: 3, wasLost: true })))
  await shop.acquire('order')
})

test.for([true, false])(
  'nobody waits out the lease of a script without clients, even on another host (thread: %s)',
  PATIENT,
  async (thread) => {
    const [file, timing] = [await newFile(), { ...TIMING_DEFAULT, promiseMs: 300_000 }]
    const shop = await startHere(file, { timing })
    await shop.acquire('first')
    const end = await startReplica([], { file, timing, thread })
    await end('exit')
    expect((await shop.acquire('order')).held).toBe(true)
  },
)

test('replicas that all leave wait for no master of their orphans', PATIENT, async () => {
  const file = await newFile()
  const patient = { ...OPTIONS, limits: { drainMs: 3_600_000 }, leaveMs: 3_600_000, thread: false }
  const clusters = []
  for (const name of ['a', 'b', 'c']) {
    const cluster = await embed({ ...patient, store: sqlite(file), onEvent: () => undefined })
    onTestFinished(() => cluster.embedded.close())
    await cluster.lockspace('shop').acquire(name, { persistent: true })
    clusters.push(cluster)
  }
  await Promise.all(clusters.map((cluster) => cluster.close()))
  for (const { embedded } of clusters) expect((await embedded.stopped).why).toBe('left')
})
