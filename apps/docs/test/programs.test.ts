// @module-tag extended
/** Each program of the page `programs.md` in several processes, one of which ends at the worst moment. */
import { spawnSync } from 'node:child_process'
import { randomInt } from 'node:crypto'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { type Cluster, connect } from '@holdfast/client'
import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest'
import { computing, impatient } from '../examples/guide.ts'
import { type Program, startProgram } from './program.ts'

const pathOf = (name: string): string => fileURLToPath(new URL(`../${name}`, import.meta.url))
const folder = mkdtempSync(join(tmpdir(), 'holdfast-programs-'))
const started: Program[] = []
let nodes: Program
let addresses: readonly string[]
let cluster: Cluster

beforeAll(async () => {
  // A program that is copied into the folder finds the package `holdfast` there.
  symlinkSync(pathOf('node_modules'), join(folder, 'node_modules'))
  // From 32,768 on, the system gives ports to outgoing connections, and one of them could take the port of a node.
  const port = String(randomInt(20_000, 32_000))
  const flags = ['--json', '--port', port, '--data', join(folder, 'nodes')]
  nodes = startProgram(pathOf('../cli/src/main.ts'), ['up', ...flags])
  addresses = JSON.parse(await nodes.said(/^{"addresses"/)).addresses
  await nodes.said(/"event":"ready"/)
  cluster = await connect(addresses)
})

afterEach(async () => {
  for (const program of started) program.kill('SIGKILL')
  await Promise.all(started.splice(0).map(({ ended }) => ended))
})

afterAll(async () => {
  await cluster.close()
  nodes.kill('SIGTERM')
  await nodes.ended
  rmSync(folder, { recursive: true })
})

/** `workMs`: how long the work takes for which the program holds its lock. */
function start(name: string, args: readonly string[], workMs = 0): Program {
  return run(pathOf(`examples/${name}.ts`), args, { WORK_MS: String(workMs) })
}

function run(path: string, args: readonly string[], environment?: NodeJS.ProcessEnv): Program {
  const program = startProgram(path, args, { ...environment, HOLDFAST_ADDRESS: addresses.join() })
  started.push(program)
  return program
}

/** A folder with two old files and a new one. */
function makeCache(name: string): string {
  const cache = join(folder, name)
  mkdirSync(cache)
  for (const file of ['a', 'b', 'new']) writeFileSync(join(cache, file), '')
  for (const file of ['a', 'b']) utimesSync(join(cache, file), 0, 0)
  return cache
}

/** Resolves when somebody holds the lock, and so many wait for it. */
async function busy(space: string, name: string, waiting = 0): Promise<void> {
  await vi.waitFor(
    async () => {
      const queues: string[] = []
      for await (const { queue, granted } of cluster.locks({
        filter: { resource: { space, name } },
      })) {
        if (granted !== 'NL') queues.push(queue)
      }
      expect(queues.toSorted()).toEqual(['granted', ...Array(waiting).fill('waiting')])
    },
    { timeout: 300_000, interval: 50 },
  )
}

const forEver = 600_000

test.for([
  'guides/locks.md',
  'guides/programs.md',
  'start/guarantees.md',
  '../../packages/client/README.md',
])('the first program of %s runs, and ends by itself', async (page) => {
  const [, code = ''] =
    /^```\w+\n(\/\/ Save this as .*?)^```$/ms.exec(readFileSync(pathOf(page), 'utf8')) ?? []
  const copy = join(folder, 'first.mjs')
  writeFileSync(copy, code)
  const program = run(copy, [])
  await program.said(/token:? \d+/)
  expect(await program.ended).toBe(0)
})

test('the Python worker of agent.md gets its lock', async ({ skip }) => {
  skip(spawnSync('python3', ['--version']).status !== 0, 'needs python3')
  const page = readFileSync(pathOf('guides/agent.md'), 'utf8')
  const [, code = ''] = /^```python\n(.*?)^```$/ms.exec(page) ?? []
  const socket = join(folder, 'agent.sock')
  run(pathOf('../cli/src/main.ts'), ['agent', '--socket', socket])
  await vi.waitUntil(() => existsSync(socket), 120_000)
  const PYTHONPATH = pathOf('../../packages/client-python/src')
  const env = { ...process.env, HOLDFAST_AGENT: socket, PYTHONPATH }
  // On a busy machine, the worker may time out and say so.
  const work = () =>
    spawnSync('python3', ['-B', '-c', code], { env, encoding: 'utf8' }).output.join()
  await expect.poll(work, { timeout: 60_000 }).toMatch(/token \d+/)
})

test('guide.ts: a program with its own session timeout gets a lock', async () => {
  vi.stubEnv('HOLDFAST_ADDRESS', addresses.join())
  const work = vi.fn()
  await impatient(work).finally(() => vi.unstubAllEnvs())
  expect(work).toHaveBeenCalledOnce()
})

test('guide.ts: with mayBlockMs, a lock outlasts long work without a pause', async () => {
  vi.stubEnv('HOLDFAST_ADDRESS', addresses.join())
  const compute = vi.fn(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 11_000))
  await computing(compute).finally(() => vi.unstubAllEnvs())
  expect(compute).toHaveBeenCalledOnce()
})

test('nightly-job.ts: when the machine that does it is killed, one of the others does it', async () => {
  const cache = makeCache('night')
  const first = start('nightly-job', [cache, '0'], forEver)
  await busy('jobs', 'clean-up')
  const others = [0, 0].map(() => start('nightly-job', [cache, '0']))
  await busy('jobs', 'clean-up', 2)
  first.kill('SIGKILL')
  await Promise.all(others.map(({ ended }) => ended))
  expect(others.flatMap(({ lines }) => lines).toSorted()).toEqual([
    'another machine has cleaned up',
    'removed a',
    'removed b',
    'this machine has cleaned up',
  ])
  expect(readdirSync(cache)).toEqual(['new'])
})

test('the line of the crontab works as it stands', async () => {
  const cache = makeCache('cron')
  const page = readFileSync(pathOf('guides/programs.md'), 'utf8')
  const [, words = ''] = /^0 3 \* \* \* +holdfast (.*)$/m.exec(page) ?? []
  const args = words.replace(' cache ', ` ${cache} `).split(' ')
  const machine = run(pathOf('../cli/src/main.ts'), args)
  expect([await machine.ended, readdirSync(cache)]).toEqual([0, ['new']])
})

test('file-cache.ts: no line is lost, whoever stalls, is killed or stops', async () => {
  const notes = join(folder, 'notes')
  const [first, second] = [start('file-cache', [notes]), start('file-cache', [notes])]
  /** What a program shows after it has added a line. */
  const show = async (program: Program, line: string): Promise<readonly string[]> => {
    const before = program.lines.length
    if (line !== '') program.type(line)
    program.type('')
    const said = (): string[] => program.lines.slice(before)
    await expect.poll(said).toContain('')
    return said().filter((one) => /^\w+$/.test(one))
  }
  expect(await show(first, 'one')).toEqual(['one'])
  expect(await show(second, 'two')).toEqual(['one', 'two'])
  expect(await show(first, 'three')).toEqual(['one', 'two', 'three'])
  first.kill('SIGSTOP')
  const text = await show(second, 'four')
  expect(text).toEqual(['one', 'two', 'three', 'four'])
  first.kill('SIGCONT')
  expect(await show(first, '')).toEqual(text)
  await show(first, 'five')
  first.kill('SIGKILL')
  expect(await show(second, '')).toEqual([...text, 'five'])
  await show(second, 'six')
  second.kill('SIGTERM')
  expect(await second.ended).toBe('SIGTERM')
  expect(await show(start('file-cache', [notes]), '')).toEqual([...text, 'five', 'six'])
})

test('migrate.ts: what was half made is made again, and whoever comes later finds it made', async () => {
  const schema = join(folder, 'schema.db')
  const first = start('migrate', [schema], forEver)
  await busy('schemas', 'shop')
  const others = [0, 0].map(() => start('migrate', [schema]))
  await busy('schemas', 'shop', 2)
  first.kill('SIGKILL')
  await Promise.all(others.map(({ ended }) => ended))
  expect(first.lines).toEqual([])
  expect(others.flatMap(({ lines }) => lines).toSorted()).toEqual([
    'made version 1',
    'made version 2',
    'made version 3',
    'the schema has version 3',
    'the schema has version 3',
  ])
})
