/** The work of a command is all of its processes: they are told, waited for and ended together. */
import { expect, test } from 'vitest'
import { listProcesses } from '../src/processes/process-list.ts'
import { startPlayCluster } from './play-cluster.ts'
import { command, type Running } from './running.ts'

const node = process.execPath
/** A process that says its number, and what it is told. */
const stubborn = `process.on('SIGTERM', () => console.log('asked')); console.log('pid', process.pid); setInterval(() => {}, 1e3)`
const cluster = await startPlayCluster({ nodes: 1, flags: ['--session-lease-ms', '2000'] })

const run = (...args: string[]): Running => cluster.holdfast(['run', ...args])

const isRunning = (sought: number): boolean => listProcesses().some(({ pid }) => pid === sought)

/** The number of a process that the command says in its first line. */
async function pidSaid(running: Running): Promise<number> {
  await running.said('\n')
  return Number(/^pid (\d+)/.exec(running.stdout())?.[1])
}

test('the lock is free when the last process has ended, and the exit code is that of the first', async () => {
  const first = run('tail', 'sh', '-c', 'sleep 600 & echo pid $!; exit 3')
  const left = await pidSaid(first)
  const busy = await run('-n', 'tail', 'true').ended
  process.kill(left)
  const { code } = await first.ended
  const free = await run('-n', 'tail', 'true').ended
  expect([busy.code, code, free.code]).toEqual([75, 3, 0])
})

test('a process counts that has left its terminal, its parent and the pipe', async () => {
  const daemon = `
    require('fs').closeSync(100)
    const child = require('child_process').spawn('sleep', ['600'], { detached: true, stdio: 'ignore' })
    console.log('pid', child.pid)
    child.unref()`
  const first = run('daemon', node, '-e', daemon)
  const left = await pidSaid(first)
  const busy = await run('-n', 'daemon', 'true').ended
  process.kill(left)
  expect([busy.code, (await first.ended).code]).toEqual([75, 0])
})

test('with -o the lock is free when the command itself has ended', async () => {
  const first = run('-o', 'left', 'sh', '-c', 'sleep 600 > /dev/null 2>&1 & echo pid $!')
  const left = await pidSaid(first)
  expect((await first.ended).code).toBe(0)
  expect(isRunning(left)).toBe(true)
  process.kill(left)
})

test.runIf(process.platform === 'linux')('the work ends when `run` itself is killed', async () => {
  const running = run('killed', 'sh', '-c', 'setsid sleep 600 & echo pid $!; wait')
  const left = await pidSaid(running)
  await expect
    .poll(() => listProcesses().filter(({ parent }) => parent === running.child.pid))
    .toHaveLength(2)
  running.child.kill('SIGKILL')
  await expect.poll(() => isRunning(left)).toBe(false)
})

test('a request to end reaches the processes below a shell', async () => {
  const asked = `process.on('SIGTERM', () => { console.log('asked'); process.exit() }); console.log('up'); setInterval(() => {}, 1e3)`
  const running = run('told', 'sh', '-c', '"$0" -e "$1" & wait', node, asked)
  await running.said('up')
  running.child.kill('SIGTERM')
  const { code, stdout } = await running.ended
  expect([code, stdout]).toEqual([143, 'up\nasked\n'])
})

test.runIf(process.platform === 'linux')(
  'an interrupt that is typed at a terminal reaches the command once',
  async () => {
    const counter = `let count = 0; process.on('SIGINT', () => { count += 1; setTimeout(() => { console.log("times " + count); process.exit(9) }, 500) }); console.log('up'); setInterval(() => {}, 1e3)`
    const words = [
      node,
      ...process.execArgv,
      '--conditions=@holdfast/source',
      command,
      'run',
      'tty',
      node,
      '-e',
      counter,
    ]
    const line = words.map((word) => `'${word.replaceAll("'", `'\\''`)}'`).join(' ')
    // Some shells stay above the command, and would end by the interrupt themselves. `exec` replaces them.
    const typed = cluster.spawn('script', ['-qec', `exec ${line}`, '/dev/null'])
    await typed.said('up')
    typed.child.stdin?.write('\u0003')
    const { code, stdout } = await typed.ended
    expect([code, stdout]).toEqual([9, expect.stringContaining('times 1\r\n')])
  },
)

test.runIf(process.platform === 'linux')(
  'a full disk under the messages frees no lock',
  async () => {
    const line = '"$0" --conditions=@holdfast/source "$1" run -v full sh -c "exit 3" 2> /dev/full'
    expect((await cluster.spawn('sh', ['-c', line, node, command]).ended).code).toBe(3)
  },
)

test('the shortest wait takes a free lock, and an empty command cannot be started', async () => {
  const ends = await Promise.all([run('-w', '0', 'free', 'true').ended, run('empty', '').ended])
  expect(ends.map(({ code }) => code)).toEqual([0, 126])
})

test('a grace that is longer than any timer lets the command end by itself', async () => {
  const slow = `process.on('SIGTERM', () => setTimeout(() => { console.log('tidy'); process.exit() }, 300)); console.log('up'); setInterval(() => {}, 1e3)`
  const running = run('--grace', '36000m', 'graceful', node, '-e', slow)
  await running.said('up')
  await cluster.holdfast(['release', 'graceful', '--force', '--yes']).ended
  expect(await running.ended).toMatchObject({ code: 76, stdout: 'up\ntidy\n' })
})

test('a lost lock ends all processes, also those that do not listen', async () => {
  const running = run(
    '--grace',
    '300ms',
    'lost',
    'sh',
    '-c',
    'env -i "$0" -e "$1" & wait',
    node,
    stubborn,
  )
  const pid = await pidSaid(running)
  cluster.nodes.get('n1')?.kill('SIGKILL')
  const { code, stdout, stderr } = await running.ended
  expect([code, isRunning(pid), stdout.endsWith('asked\n')]).toEqual([76, false, true])
  expect(stderr).toContain('lost')
})
