// @module-tag extended
/** One stop is one stop, however often its signal arrives. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as delay } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'

async function startWorker(way, library = '') {
  const folder = await mkdtemp(join(tmpdir(), 'holdfast-stop-'))
  const file = join(import.meta.dirname, 'stopping-worker.ts')
  const words = ['--conditions=@holdfast/source', file, way, join(folder, 'db'), library]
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
])('a job outlasts two SIGTERMs with %s %s', async ([way, library, end]) => {
  const { worker, exit, next } = await startWorker(way, library)
  worker.kill('SIGTERM')
  expect(await next()).toBe('asked')
  worker.kill('SIGTERM')
  await delay(300)
  worker.stdin.end('go on\n')
  expect(await next()).toBe('done')
  expect(await exit).toEqual(end)
})

test.for(['closeOn', 'onStopSignal'])('a second Ctrl-C ends the process with %s', async (way) => {
  const { worker, exit, next } = await startWorker(way)
  worker.kill('SIGINT')
  expect(await next()).toBe('asked')
  await delay(1_200)
  expect(worker.signalCode).toBe(null)
  worker.kill('SIGINT')
  expect(await exit).toEqual([null, 'SIGINT'])
})
