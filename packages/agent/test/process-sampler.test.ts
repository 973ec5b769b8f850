import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { createSampler } from '../src/serve/process-sampler.ts'

const UNSHARE = ['unshare', '--user', '--map-root-user', '--pid', '--kill-child', '--mount-proc']
/** It has an awkward name, and wakes now and then, as a thread that waits for the GIL does. */
const PROGRAM = `
const { readFileSync, statSync } = require('node:fs')
const startTime = Number(readFileSync('/proc/self/stat', 'utf8').split(' ')[21])
process.title = 'a) T (b'
const pidNamespace = statSync('/proc/self/ns/pid').ino
console.log(JSON.stringify({ pid: process.pid, pidNamespace, startTime }))
setInterval(() => {}, 5)`

async function start(...before) {
  const [file, ...args] = [...before, process.execPath, '-e', PROGRAM]
  const child = spawn(file, args, { stdio: ['ignore', 'pipe', 'inherit'] })
  onTestFinished(() => void child.kill('SIGKILL'))
  const id = JSON.parse((await once(child.stdout, 'data'))[0])
  const sampler = createSampler()
  return { child, id, sample: () => sampler(id) }
}

const until = (condition) => vi.waitUntil(condition, { timeout: 60_000, interval: 10 })

async function expectRunning({ id, sample }) {
  const first = await sample()
  expect(first).toMatchObject({ startTime: id.startTime, isStopped: false })
  await until(async () => (await sample()).progress !== first.progress)
}

describe.skipIf(process.platform !== 'linux')('a process (needs Linux)', () => {
  test('runs, is stopped, goes on, and ends', async () => {
    const program = await start()
    const { child, sample } = program
    await expectRunning(program)
    child.kill('SIGSTOP')
    await until(async () => (await sample()).isStopped)
    child.kill('SIGCONT')
    await until(async () => !(await sample()).isStopped)
    await expectRunning(program)
    child.kill('SIGKILL')
    await once(child, 'exit')
    expect(await sample()).toBeUndefined()
  })

  test('is not taken for the one that has its PID in another container', async () => {
    const { id } = await start()
    expect(await createSampler()({ ...id, pidNamespace: 1 })).toBeUndefined()
  })

  test('is found from outside its container', async ({ skip }) => {
    const canUnshare = spawnSync(UNSHARE[0], [...UNSHARE.slice(1), 'true']).status === 0
    skip(!canUnshare, 'users may not make namespaces')
    const program = await start(...UNSHARE)
    expect(program.id.pid).toBe(1)
    await expectRunning(program)
  })
})
