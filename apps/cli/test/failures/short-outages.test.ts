// @module-tag extended
/** Each kind of client, with default settings. The margins are real time, so these tests need an idle machine. */
import { spawn, spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { type Stage, startStage } from '../../src/internal.ts'
import { SOURCE, watch } from '../support/running.ts'
import { Tunnel } from '../support/tunnel.ts'

const BLOCK = 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 6_000)'
const READ = 'await process.stdin.toArray()'
const PYTHONPATH = join(import.meta.dirname, '../../../../packages/client-python/src')
let stage: Stage

const connect = (options = '') =>
  `(await import('@holdfast/client')).connect({ follow: false, ${options} })`
const script = (open: string, text: string) => [
  process.execPath,
  SOURCE,
  '--input-type=module',
  '-e',
  `const cluster = await ${open}; ${text}; await cluster.close()`,
]
const holder = (name: string, open: string, work = READ) =>
  script(
    open,
    `await cluster.lockspace('default').request('${name}', async (lock) => {
      console.log('held'); ${work}; await lock.convert('PR') })`,
  )

const HOLDERS = {
  program: (name) => holder(name, connect()),
  thread: (name) => holder(name, connect('mayBlockMs: 60_000')),
  run: (name) => [stage.holdfast, 'run', name, '-c', 'echo held; cat'],
  python: (name) => [
    'python3',
    '-Buc',
    `import holdfast, sys\nwith holdfast.lock("${name}") as held: print("held"); sys.stdin.read(); held.check()`,
  ],
}

async function start([file, ...words]: string[], env = stage.env) {
  const running = watch(
    spawn(file, words, { cwd: import.meta.dirname, env: { ...env, PYTHONPATH } }),
  )
  await running.said('held')
  return running
}

function finish({ child, ended }) {
  child.stdin.end()
  return ended.then(({ code, stderr }) => code === 0 || stderr)
}

describe('with default settings', () => {
  beforeAll(async () => {
    stage = await startStage()
  })
  afterAll(() => stage?.close())

  test.concurrent.for(Object.keys(HOLDERS))(
    '%s: a stop and a partition of 6 s',
    async (name, { skip }) => {
      skip(name === 'python' && spawnSync('python3', ['-V']).status !== 0, 'needs python3')
      using tunnel = await Tunnel.open(stage.node('n2').address)
      const { env, pids } = stage.childAgents()
      // A second address prevents node discovery.
      const addresses = `${tunnel.address},${tunnel.address.replace('ws:', 'tcp:')}`
      const running = await start(HOLDERS[name](name), { ...env, HOLDFAST_ADDRESS: addresses })
      const all = [running.child.pid, ...pids()]
      for (const pid of all) process.kill(pid, 'SIGSTOP')
      await sleep(6_000)
      for (const pid of all) process.kill(pid, 'SIGCONT')
      await sleep(2_000)
      await tunnel.silence(6_000)
      await sleep(4_000)
      expect(await finish(running)).toBe(true)
    },
  )

  const lost = expect.stringContaining('stalled')
  test.concurrent.for([
    ['', true],
    ['sessionTimeoutMs: 4_000', true],
    ['mayBlockMs: 500', lost],
  ])('the first callback blocks for 6 s with {%s}', async ([options, end]) => {
    expect(await finish(await start(holder(`block ${options}`, connect(options), BLOCK)))).toEqual(
      end,
    )
  })

  test.concurrent.for([
    ['', true],
    ['connect: { mayBlockMs: 0 }', lost],
  ])('an embedded program blocks for 6 s with {%s}', async ([options, end]) => {
    const store = `(await import('@holdfast/store-sqlite')).sqlite('${stage.folder}/${options.length}.db')`
    const open = `(await import('@holdfast/node')).embed({ store: ${store}, quickStart: true, listen: { port: 0 }, ${options} })`
    expect(await finish(await start(holder('embedded', open, BLOCK)))).toEqual(end)
  })

  test.for(['', 'mayBlockMs: 60_000'])(
    'a close at a hung node delays no recovery with {%s}',
    async (options) => {
      await stage.whole()
      const text = `await cluster.lockspace('default').acquire('closed'); console.log(cluster.node, 'held'); ${READ}`
      const running = await start(script(connect(options), text))
      stage.node(running.stdout().slice(0, 2)).stop()
      const next = stage.cluster
        .lockspace('default')
        .acquire('closed', { signal: AbortSignal.timeout(6_000) })
      expect(await finish(running)).toBe(true)
      await (await next).unlock()
    },
  )
})
