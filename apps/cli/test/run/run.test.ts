// @module-tag extended
/** `holdfast run` on one node. The work of a command is all of its processes: they are told, waited for and ended together. */
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, describe, expect, test } from 'vitest'
import { listProcesses } from '../../src/processes/process-list.ts'
import { folderOfTest } from '../support/folder.ts'
import { holdfast } from '../support/in-process.ts'
import { startPlayCluster } from '../support/play-cluster.ts'
import { command, isRunning, pidSaid, type Running } from '../support/running.ts'

const cluster = await startPlayCluster({ nodes: 1 })
const client = await cluster.connect()
afterAll(() => client.close())
const rival = client.lockspace('default')
const node = process.execPath

const run = (...args: string[]): Running => cluster.holdfast(['run', ...args])
/** A command that runs until it is ended. */
const endless = ['sh', '-c', 'echo up; exec sleep 600']
/** The same, with a line of the shell for SIGTERM. */
const onTerm = (line: string) => [
  'sh',
  '-c',
  `trap '${line}' TERM; echo $$; while :; do sleep 0.1; done 2> /dev/null`,
]

/** Ends `run` and its command in order. */
async function endOf({ child, ended }: Running): Promise<void> {
  child.kill('SIGTERM')
  await ended
}

async function isFree(name: string): Promise<boolean> {
  await using lock = await rival.tryAcquire(name)
  return lock !== undefined
}

/** The queue and the token of each lock on the name. */
async function queuesOf(name: string): Promise<readonly string[]> {
  const { locks } = JSON.parse((await holdfast('show', name, '--json')).stdout || '{"locks":[]}')
  return locks.map(({ queue, token = '' }) => `${queue} ${token}`)
}

describe('holdfast run', () => {
  test('gives the command the name, the token, its input and output, and the flags behind its name', {
    tags: 'slow',
  }, async () => {
    const own = ['-n', '-v', '--json', '--', '-w']
    const running = run(
      'env',
      '-m',
      'EX',
      'sh',
      '-c',
      'echo $HOLDFAST_LOCK $HOLDFAST_TOKEN "$@"; cat',
      'x',
      ...own,
    )
    running.child.stdin?.end('typed')
    const { code, stdout, stderr } = await running.ended
    expect([code, stderr]).toEqual([0, ''])
    expect(stdout).toMatch(/^env \d+ -n -v --json -- -w\ntyped$/)
  })

  test.each([
    [['', '--', 'true'], 'the lock "" is no name: a name has 1 to 255 bytes, this one 0'],
    [['--space', '', 'x', '--', 'true'], '--space "" is no name: a name has 1 to 255 bytes'],
    [['-s', '-m', 'EX', 'x', 'true'], '--shared and --mode do not go together'],
    [['--range', '5-1', 'x', 'true'], '--range 5-1 is no range'],
    [['-E', '256', 'x', 'true'], '--conflict-exit-code 256 must be a whole number from 0 to 255'],
    [['x', '-q', 'true'], "unknown option '-q'"],
    [['x', '--tokn=secret', 'true'], "unknown option '--tokn'"],
    [['-x', '-m', 'PR', 'x', 'true'], '--exclusive and --mode do not go together'],
    [['x', '-c', 'echo', 'a'], '-c takes the whole line as one word'],
    [['--mode', 'XX', 'x', 'true'], 'XX'],
    [['-w', 'soon', 'x', 'true'], 'is no length of time'],
    [['./x.lock', 'true'], 'add --file'],
    [['x'], 'no command was given'],
    [['-n', '9'], 'write holdfast run --file FILE SCRIPT'],
  ])(
    'ends with 64 and one sentence for wrong call %#, before anything is locked',
    async (args, sentence) => {
      const { code, stderr } = await holdfast('run', ...args)
      expect([code, stderr.trim().split('\n')]).toEqual([64, [expect.stringContaining(sentence)]])
    },
  )

  test('has its exit codes in its help', async () => {
    expect((await holdfast('run', '--help')).stdout).toMatch(/^ {2}76 +run: the lock was lost/m)
  })

  test('reports a missing command like every other error, with --json before its name', async () => {
    const { code, stderr } = await cluster.holdfast(['--json', 'run', 'x', '--', 'a && b']).ended
    const message = `there is no command "a && b"; for a line of the shell, write: sh -c 'a && b'`
    expect([code, JSON.parse(stderr)]).toEqual([127, { message, event: 'error', exitCode: 127 }])
  })

  test('so many commands run at a time as there are slots', async () => {
    const slots = ['--slots', '2', 'slots', ...endless]
    await using _first = await rival.acquire('slots/1')
    const second = run(...slots)
    await second.said('up')
    const { code, stderr } = await holdfast('run', '-n', ...slots)
    expect([code, stderr]).toEqual([
      75,
      expect.stringContaining('slots is busy: you asked for one of 2 slots'),
    ])
    await endOf(second)
  })

  test('a short job runs once when it is started on all machines', { tags: 'slow' }, async () => {
    const job = ['-n', '-E', '0', '--at-least', '1d', 'nightly', 'echo', 'ran']
    const first = run(...job)
    await first.said('ran')
    // Cron would send a mail for each line.
    expect(await holdfast('run', ...job)).toEqual({ code: 0, stdout: '', stderr: '' })
    await endOf(first)
    expect(await isFree('nightly')).toBe(true)
  })

  test('readers share a name, and its parts are locked apart from each other', async () => {
    await using _reader = await rival.acquire('part', {
      mode: 'PR',
      range: { start: 100, end: 199 },
    })
    await using _writer = await rival.acquire('part', { range: { start: 0, end: 99 } })
    const beside = await run('-s', '-w', '0', '--range', '100-max', 'part', 'true').ended
    const across = await holdfast('run', '-ns', '-E', '9', '--range', '99-100', 'part', 'true')
    expect([beside.code, across.code]).toEqual([0, 9])
  })

  test('ends with 75 when the lock is busy and it was asked not to wait, or not that long', async () => {
    await using _lock = await rival.acquire('busy')
    const words = String.raw`: you asked for EX; EX is held by .* \(pid \d+\) for [\d.]+ m?s; see \`holdfast why busy\``
    for (const [flag, what] of [
      ['-n', 'is busy'],
      ['-w200ms', 'was not granted in time'],
    ]) {
      // A node that is slow on a busy machine counts as silent.
      await expect
        .poll(() => holdfast('run', flag, 'busy', 'true'))
        .toMatchObject({
          code: 75,
          stderr: expect.stringMatching(`^holdfast: busy ${what}${words}`),
        })
    }
  })

  test('a signal ends the wait', async () => {
    await using lock = await rival.acquire('wait')
    const waiting = run('wait', 'true')
    await new Promise((resolve) => lock.onBlocking(resolve))
    waiting.child.kill('SIGINT')
    expect((await waiting.ended).code).toBe(130)
  })

  test('ends with 69 when nobody answers', async () => {
    const { code, stderr } = await holdfast('run', '-w1ms', '--address=127.0.0.1:9', 'a', 'true')
    expect([code, stderr]).toEqual([69, expect.stringContaining('ECONNREFUSED')])
  })

  test('ends with 128 plus the signal of the command, and with 126 for an empty command', async () => {
    const ends = await Promise.all([
      run('killed', '-c', 'kill -9 $$').ended,
      run('empty', '').ended,
    ])
    expect(ends.map(({ code }) => code)).toEqual([137, 126])
  })

  test('the example of the README appends under a token, and turns an older one away', async () => {
    const folder = await folderOfTest()
    const file = join(folder, 'journal')
    const example = fileURLToPath(new URL('../../examples/fenced-append.ts', import.meta.url))
    const first = await run('journal', '--', node, example, file, 'one').ended
    await writeFile(`${file}.fence`, String(2n ** 62n))
    const late = await run('journal', '--', node, example, file, 'two').ended
    expect([first.code, late.code]).toEqual([0, 1])
    expect(await readFile(file, 'utf8')).toBe('one\n')
  })
})

test('the lock is free when the last process has ended, and the exit code is that of the first', {
  tags: 'slow',
}, async () => {
  const first = run('tail', 'sh', '-c', 'sleep 600 & echo $!; exit 3')
  const left = await pidSaid(first)
  const wasFree = await isFree('tail')
  process.kill(left)
  const { code } = await first.ended
  const free = await isFree('tail')
  expect([wasFree, code, free]).toEqual([false, 3, true])
})

test('a process counts that has left its terminal, its parent and the pipe', async () => {
  const daemon = `
    for (const inherited of [100, 101]) require('fs').closeSync(inherited)
    const child = require('child_process').spawn('sleep', ['600'], { detached: true, stdio: 'ignore' })
    console.log(String(child.pid))
    child.unref()`
  const first = run('daemon', node, '-e', daemon)
  const left = await pidSaid(first)
  const wasFree = await isFree('daemon')
  process.kill(left)
  expect([wasFree, (await first.ended).code]).toEqual([false, 0])
})

test('with -o the lock is free when the command itself has ended', async () => {
  const first = run('-o', 'left', 'sh', '-c', 'sleep 600 > /dev/null 2>&1 & echo $!')
  const left = await pidSaid(first)
  expect((await first.ended).code).toBe(0)
  expect(isRunning(left)).toBe(true)
  process.kill(left)
})

test.runIf(process.platform === 'linux')('the work ends when `run` itself is killed', async () => {
  const running = run('killed', 'sh', '-c', 'setsid sleep 600 & echo $!; wait')
  const left = await pidSaid(running)
  await expect
    .poll(() => listProcesses().filter(({ parent }) => parent === running.child.pid))
    .toHaveLength(3)
  running.child.kill('SIGKILL')
  await expect.poll(() => isRunning(left)).toBe(false)
})

test('a request to end reaches the processes below a shell', async () => {
  const running = run('told', 'sh', '-c', '"$@" & wait', 'outer', ...onTerm('echo asked; exit'))
  await pidSaid(running)
  running.child.kill('SIGTERM')
  expect(await running.ended).toMatchObject({ code: 143, stdout: expect.stringContaining('asked') })
})

test.runIf(process.platform === 'linux')(
  'a full disk under the messages frees no lock',
  async () => {
    const line = '"$0" --conditions=@holdfast/source "$1" run -v full sh -c "exit 3" 2> /dev/full'
    expect((await cluster.spawn('sh', ['-c', line, node, command]).ended).code).toBe(3)
  },
)

// The node must be back within five seconds, which a busy machine cannot do.
test.each(['SIGTERM', 'SIGKILL'] as const)(
  'over a restart of the node after %s, the running command keeps its lock, and the waiting one runs after it',
  async (signal) => {
    const running = run('job', '-c', 'echo $HOLDFAST_TOKEN; read line')
    await running.said('\n')
    const waiting = run('job', 'echo', 'next')
    const queues = () => expect.poll(() => queuesOf('job'), { timeout: 60_000 })
    const expected = [`granted ${running.stdout().trim()}`, 'waiting ']
    await queues().toEqual(expected)
    await cluster.restartNode('n1', signal)
    // Only a graceful restart leaves the token in the list as it was.
    if (signal === 'SIGKILL') expected[0] = expect.stringMatching(/^granted/)
    await queues().toEqual(expected)
    running.child.stdin?.end('go on\n')
    expect(await running.ended).toMatchObject({ code: 0, stderr: '' })
    expect(await waiting.ended).toMatchObject({ code: 0, stdout: 'next\n' })
  },
)

test('when the node stalls, the own deadline ends all processes, also those that do not listen', {
  tags: 'slow',
}, async () => {
  const stubborn = ['sh', '-c', 'env -i "$@" & wait', 'outer', ...onTerm('echo asked')]
  const running = run('--grace', '1s', 'stopped', ...stubborn)
  const pid = await pidSaid(running)
  cluster.nodes.get('n1')?.kill('SIGSTOP')
  const { code, stdout, stderr } = await running.ended
  cluster.nodes.get('n1')?.kill('SIGCONT')
  expect([code, isRunning(pid), stdout.endsWith('asked\n')]).toEqual([76, false, true])
  expect(stderr).toContain('lost')
})
