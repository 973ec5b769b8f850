// @module-tag slow
/** One stop is one stop, however often its signal arrives. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as delay } from 'node:timers/promises'
import { createNode } from '@holdfast/node'
import { expect, test } from 'vitest'

async function startWorker(
  { onTestFinished },
  way,
  { library = '', script = 'worker', place = '' } = {},
) {
  const folder = await mkdtemp(join(tmpdir(), 'holdfast-stop-'))
  const file = join(import.meta.dirname, `stopping-${script}.ts`)
  const words = ['--conditions=@holdfast/source', file, way, place || join(folder, 'db'), library]
  const worker = spawn(process.execPath, words, { stdio: ['pipe', 'pipe', 'ignore'] })
  const exit = once(worker, 'exit')
  onTestFinished(async () => {
    worker.kill('SIGKILL')
    await exit
    await rm(folder, { recursive: true })
  })
  const lines = createInterface(worker.stdout)[Symbol.asyncIterator]()
  const next = async () => (await lines.next()).value
  expect(await next()).toBe('began')
  return { worker, exit, next }
}

test.for([
  ['closeOn', '', [null, 'SIGTERM']],
  // The process may have ended by itself before signal-exit gets the signal.
  ['closeOn', 'proper-lockfile', expect.anything()],
  ['onStopSignal', 'proper-lockfile', [0, null]],
  ['once', 'proper-lockfile', expect.anything()],
])(
  'a job outlasts two SIGTERMs with %s %s',
  { tags: 'extended' },
  async ([way, library, end], context) => {
    const { worker, exit, next } = await startWorker(context, way, { library })
    worker.kill('SIGTERM')
    expect(await next()).toBe('asked')
    worker.kill('SIGTERM')
    await delay(300)
    worker.stdin.end('go on\n')
    expect(await next()).toBe('done')
    expect(await exit).toEqual(end)
  },
)

test.for(['closeOn', 'onStopSignal'])(
  'a second Ctrl-C ends the process with %s',
  { tags: 'extended' },
  async (way, context) => {
    const { worker, exit, next } = await startWorker(context, way)
    worker.kill('SIGINT')
    expect(await next()).toBe('asked')
    await delay(1_200)
    expect(worker.signalCode).toBe(null)
    worker.kill('SIGINT')
    expect(await exit).toEqual([null, 'SIGINT'])
  },
)

test.concurrent('a SIGINT that another listener raises again is no second Ctrl-C', async (context) => {
  const { worker, exit, next } = await startWorker(context, 'raises again')
  worker.kill('SIGINT')
  expect([await next(), await next()]).toEqual(['asked', 'raised'])
  worker.stdin.end('go on\n')
  expect([await next(), await exit]).toEqual(['done', [0, null]])
})

async function stopHolder(context, way, place?, whenClosed?) {
  const { worker, exit, next } = await startWorker(context, way, { script: 'holder', place })
  worker.kill('SIGTERM')
  expect(await next()).toBe('closed')
  await whenClosed?.()
  worker.stdin.end('go on\n')
  expect([await next(), await next(), await exit]).toEqual(['done', 'unlocked', [0, null]])
}

async function stopClient(context, way) {
  await using node = await createNode({ listen: { port: 0 }, name: 'n1', timing: 'wan' })
  await using rival = await node.connect()
  const held = async () => (await rival.locks()).filter(({ granted }) => granted !== 'NL')
  await stopHolder(context, way, node.address, async () => expect(await held()).toHaveLength(2))
  await context.expect.poll(held, { timeout: 30_000 }).toEqual([])
}

const OUTLAST = 'locks outlast close, and do not keep the process alive'
test.concurrent(`${OUTLAST}: connect`, (context) => stopClient(context, 'connect'))
test.concurrent(`${OUTLAST}: embed`, (context) => stopHolder(context, 'thread'))
test(`${OUTLAST}: no thread`, { tags: 'extended' }, (context) => stopHolder(context, 'no thread'))
test(`${OUTLAST}: own listener`, { tags: 'extended' }, (context) =>
  stopClient(context, 'connect, own listener'),
)

test('an exit right after close ends the session', { tags: 'extended' }, async (context) => {
  const ended = Promise.withResolvers()
  const onEvent = (event) =>
    event.kind === 'session-ended' && event.forMs > 4_000 && ended.resolve(event.reason)
  await using node = await createNode({ listen: { port: 0 }, name: 'n1', timing: 'wan', onEvent })
  const { worker } = await startWorker(context, 'connect, exits', {
    script: 'holder',
    place: node.address,
  })
  worker.kill('SIGTERM')
  expect(await ended.promise).toBe('asked')
})
