// @module-tag extended
/** One stop reaches the command of `holdfast run` once, whomever it was sent to. */
import { setTimeout as delay } from 'node:timers/promises'
import { describe, expect, test } from 'vitest'
import { startPlayCluster } from '../support/play-cluster.ts'
import { command, type Running, SOURCE } from '../support/running.ts'

const cluster = await startPlayCluster({ nodes: 1, timing: 'wan' })
const node = process.execPath
/** Prints each signal. Ends with 9 at a line of input. */
const COUNTER = `for (const name of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(name, () => console.log(name));
  process.stdin.once("data", () => process.exit(9)); console.log("is up")`

let count = 0
const runOf = (...words: string[]) => [node, SOURCE, command, 'run', `job${count++}`, ...words]

/** Starts `run` as the leader of a process group. */
async function start(isAtTerminal: boolean, ...wrapper: string[]) {
  const words = runOf(...wrapper, node, '-e', COUNTER)
  const line = `echo $$; exec ${words.map((word) => `'${word}'`).join(' ')}`
  const running = isAtTerminal
    ? cluster.spawn('script', ['-qec', line, '/dev/null'])
    : cluster.spawn('setsid', ['sh', '-c', line])
  await running.said(' up')
  return { running, pid: Number.parseInt(running.stdout(), 10) }
}

/** Leaves time for a duplicate, and ends the command. */
async function signalsOf(running: Running) {
  await running.said('SIG')
  await delay(700)
  running.child.stdin?.write('end\n')
  const { code, stdout } = await running.ended
  expect(code).toBe(9)
  return stdout.match(/SIG[A-Z]+/g)
}

describe.runIf(process.platform === 'linux')('signals', () => {
  describe.each([false, true])('at a terminal: %s', (isAtTerminal) => {
    test.each([
      ['SIGTERM', 'run', 1],
      ['SIGINT', 'run', 1],
      ['SIGTERM', 'the group', -1],
      ['SIGINT', 'the group', -1],
      ['SIGHUP', 'the group', -1],
    ])('%s to %s arrives once', async (signal, _, sign) => {
      const { running, pid } = await start(isAtTerminal)
      process.kill(sign * pid, signal)
      expect(await signalsOf(running)).toEqual([signal])
    })
  })

  test('a signal to the group reaches a command that has left it', async () => {
    const { running, pid } = await start(false, 'setsid')
    process.kill(-pid, 'SIGTERM')
    expect(await signalsOf(running)).toEqual(['SIGTERM'])
  })

  test('the stop of `timeout`, for its child and then for the group, arrives once', async () => {
    const running = cluster.spawn('timeout', ['600', ...runOf(node, '-e', COUNTER)])
    await running.said(' up')
    running.child.kill('SIGTERM')
    expect(await signalsOf(running)).toEqual(['SIGTERM'])
  })

  test('a stop passes through a nested run once', async () => {
    const { running, pid } = await start(false, ...runOf())
    process.kill(pid, 'SIGTERM')
    expect(await signalsOf(running)).toEqual(['SIGTERM'])
  })

  test('a stop that arrives twice is one, and a later one is another', async () => {
    const { running, pid } = await start(false)
    process.kill(-pid, 'SIGTERM')
    await delay(200)
    process.kill(pid, 'SIGTERM')
    await delay(2_000)
    expect(running.stdout().match(/SIG/g)).toHaveLength(1)
    process.kill(pid, 'SIGTERM')
    await running.said('SIGTERM\nSIGTERM')
    expect(await signalsOf(running)).toHaveLength(2)
  })

  test('each Ctrl-C reaches the command, also a quick second one', async () => {
    const { running } = await start(true)
    running.child.stdin?.write('\u0003')
    await running.said('SIGINT')
    running.child.stdin?.write('\u0003')
    await running.said('SIGINT\r\n^CSIGINT')
    expect(await signalsOf(running)).toEqual(['SIGINT', 'SIGINT'])
  })
})
