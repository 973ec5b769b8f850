import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, test } from 'vitest'
import { folderOfTest } from './folder.ts'
import { startPlayCluster } from './play-cluster.ts'
import type { Running } from './running.ts'

const holderFile = new URL('./holder.ts', import.meta.url)
const cluster = await startPlayCluster({ nodes: 1, flags: ['--session-lease-ms', '2000'] })
const node = process.execPath

const run = (...args: string[]): Running => cluster.holdfast(['run', ...args])

/** A command that runs until it is ended. */
const endless = `console.log('up'); setInterval(() => {}, 1e3)`

/** By a signal that it passes on: a command whose `holdfast run` is killed would go on alone. */
async function endOf({ child, ended }: Running): Promise<void> {
  child.kill('SIGTERM')
  await ended
}

describe('holdfast run', () => {
  test('gives the command the name and the token, its input and its output', async () => {
    const script = `process.stdin.pipe(process.stdout); console.log(process.env.HOLDFAST_LOCK, process.env.HOLDFAST_TOKEN)`
    const running = run('env', '--', node, '-e', script)
    running.child.stdin?.end('typed')
    const { code, stdout } = await running.ended
    expect(code).toBe(0)
    expect(stdout).toMatch(/^env \d+\ntyped$/)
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
    [['x'], 'no command was given'],
    [['-n', '9'], 'write holdfast run --file FILE SCRIPT'],
  ])(
    'ends with 64 and one sentence for wrong call %#, before anything is locked',
    async (args, sentence) => {
      const { code, stderr } = await run(...args).ended
      expect([code, stderr.trim().split('\n')]).toEqual([64, [expect.stringContaining(sentence)]])
    },
  )

  test('flags behind the name of the command are its own, with and without a separator', async () => {
    const script = 'process.argv.slice(1).join()'
    const own = ['-p', script, 'x', '-n', '-v', '--json', '--', '-w']
    const [plain, separated] = await Promise.all([
      run('flags', '-m', 'PR', node, ...own).ended,
      run('-s', 'flags', '--', node, ...own).ended,
    ])
    expect([plain.stdout, plain.stderr]).toEqual(['x,-n,-v,--json,--,-w\n', ''])
    expect([separated.stdout, separated.stderr]).toEqual([plain.stdout, ''])
  })

  test('has its exit codes in its help', async () => {
    expect((await run('--help').ended).stdout).toMatch(/^ {2}76 +run: the lock was lost/m)
  })

  test('reports a missing command like every other error, with --json before its name', async () => {
    const { code, stderr } = await cluster.holdfast(['--json', 'run', 'x', 'no-such']).ended
    const message = 'there is no command "no-such"'
    expect([code, JSON.parse(stderr)]).toEqual([127, { message, event: 'error', exitCode: 127 }])
  })

  test('so many commands run at a time as there are slots', async () => {
    const slot = (...more: string[]): Running =>
      run('--slots', '2', ...more, 'slots', node, '-e', endless)
    const [first, second] = [slot(), slot()]
    await Promise.all([first.said('up'), second.said('up')])
    const third = slot()
    const busy = await slot('-n').ended
    expect([busy.code, busy.stderr]).toEqual([
      75,
      expect.stringContaining('slots is busy: you asked for one of 2 slots'),
    ])
    expect(third.stdout()).toBe('')
    await endOf(first)
    await third.said('up')
    await Promise.all([endOf(second), endOf(third)])
  })

  test('a short job runs once when it is started on all machines', async () => {
    const job = (): Running => run('-n', '-E', '0', '--at-least', '1d', 'nightly', 'echo', 'ran')
    const first = job()
    await first.said('ran')
    const [second, third] = await Promise.all([job().ended, job().ended])
    first.child.kill('SIGTERM')
    expect([second.stdout, third.stdout, (await first.ended).stdout]).toEqual(['', '', 'ran\n'])
    // Cron would send a mail for each line.
    expect([second.code, second.stderr]).toEqual([0, ''])
    const next = job()
    await next.said('ran')
    await endOf(next)
  })

  test('parts of a name are locked apart from each other', async () => {
    const holder = run('--range', '0-99', 'part', '--', node, '-e', endless)
    await holder.said('up')
    const [beside, across] = await Promise.all([
      run('-n', '--range', '100-max', 'part', 'true').ended,
      run('-n', '-E', '9', '--range', '99-100', 'part', 'true').ended,
    ])
    await endOf(holder)
    expect([beside.code, across.code]).toEqual([0, 9])
  })

  test('ends with 128 and the number of the signal that ended the command', async () => {
    const script = 'process.kill(process.pid, "SIGKILL")'
    expect((await run('killed', '--', node, '-e', script).ended).code).toBe(137)
  })

  test('ends with 127 when there is no such command', async () => {
    const { code, stderr } = await run('none', '--', 'echo hi && date').ended
    expect([code, stderr]).toEqual([127, expect.stringContaining("write: sh -c 'echo hi && date'")])
  })

  test('passes signals on', async () => {
    const script = `process.on('SIGTERM', () => process.exit(7)); console.log('up'); setInterval(() => {}, 1e3)`
    const running = run('signal', '--', node, '-e', script)
    await running.said('up')
    running.child.kill('SIGTERM')
    expect((await running.ended).code).toBe(7)
  })

  test('ends with 75 when the lock is busy and it was asked not to wait, or not that long', async () => {
    const holder = run('busy', '--', node, '-e', endless)
    await holder.said('up')
    const atOnce = await run('-n', 'busy', '--', node, '-e', '').ended
    const words = String.raw`: you asked for EX; EX is held by node on \S+ \(pid \d+\) for [\d.]+ m?s; see \`holdfast why busy\``
    expect(atOnce.stderr).toMatch(new RegExp(`^holdfast: busy is busy${words}`))
    const later = await run('-w', '200ms', 'busy', '--', node, '-e', '').ended
    expect(later.stderr).toMatch(new RegExp(`^holdfast: busy was not granted in time${words}`))
    await endOf(holder)
    expect([atOnce.code, later.code]).toEqual([75, 75])
  })

  test('lets readers in together', async () => {
    const reader = run('-m', 'PR', 'shared', '--', node, '-e', endless)
    await reader.said('up')
    const other = await run('-n', '-m', 'PR', 'shared', '--', node, '-e', '').ended
    await endOf(reader)
    expect(other.code).toBe(0)
  })

  test('a signal ends the wait', async () => {
    const holder = run('wait', '--', node, '-e', endless)
    await holder.said('up')
    const waiting = run('wait', '--', node, '-e', '')
    const { locks } = await listWaiting(waiting)
    expect(locks).toBeGreaterThan(0)
    waiting.child.kill('SIGINT')
    expect((await waiting.ended).code).toBe(130)
    await endOf(holder)
  })

  test('ends with 64 for a wrong call and 69 when nobody answers', async () => {
    const nobody = { HOLDFAST_ADDRESS: 'ws://127.0.0.1:9' }
    const away = cluster.holdfast(['run', 'a', '--', node, '-e', ''], nobody)
    const codes = await Promise.all([
      run('--mode', 'XX', 'a', '--', node).ended,
      run('-w', 'soon', 'a', '--', node).ended,
      away.ended,
    ])
    expect(codes.map(({ code }) => code)).toEqual([64, 64, 69])
  })

  test('the example of the README appends under a token, and turns an older one away', async () => {
    const folder = await folderOfTest()
    const file = join(folder, 'journal')
    const example = fileURLToPath(new URL('../examples/fenced-append.ts', import.meta.url))
    const first = await run('journal', '--', node, example, file, 'one').ended
    await writeFile(`${file}.fence`, String(2n ** 62n))
    const late = await run('journal', '--', node, example, file, 'two').ended
    expect([first.code, late.code]).toEqual([0, 1])
    expect(await readFile(file, 'utf8')).toBe('one\n')
  })

  /** Waits until somebody waits for `wait`; gives how many. */
  async function listWaiting(running: { ended: Promise<unknown> }): Promise<{ locks: number }> {
    await using session = await cluster.connect()
    let over = false
    void running.ended.then(() => {
      over = true
    })
    while (!over) {
      const all = await session.locks()
      const waiting = all.filter(
        ({ resource, queue }) => resource.name === 'wait' && queue === 'waiting',
      )
      if (waiting.length > 0) return { locks: waiting.length }
    }
    return { locks: 0 }
  }
})

describe('the cluster seen from the command line', () => {
  test('members and locks tell what there is, to people and to programs', async () => {
    const holder = cluster.script(holderFile, ['seen'])
    await holder.said('held')
    const people = await cluster.holdfast(['members']).ended
    expect(people.stdout).toMatch(
      /^NODE +ID +STATE +VOTES +ADDRESS +RELEASE\nn1#1 +1 +member, leads +1 +ws:/,
    )
    const shown = await cluster.holdfast(['locks', '--space', 'test']).ended
    expect(shown.stdout).toMatch(/test\/seen +n1 +granted +EX +n1\/\d+#\d+ /)
    const programs = await cluster.holdfast(['locks', '--json']).ended
    expect(JSON.parse(programs.stdout)).toMatchObject({
      locks: [{ resource: { space: 'test', name: 'seen' }, master: 'n1', granted: 'EX' }],
    })
    holder.child.kill('SIGKILL')
  })
})

describe('a lock that is lost ends the command', () => {
  const stubborn = `process.on('SIGTERM', () => console.log('asked')); console.log('up'); setInterval(() => {}, 1e3)`

  test('when the node stands still and nobody says a word: by the own deadline', async () => {
    const running = run('--grace', '300ms', 'stopped', '--', node, '-e', stubborn)
    await running.said('up')
    cluster.nodes.get('n1')?.kill('SIGSTOP')
    const { code, stdout } = await running.ended
    cluster.nodes.get('n1')?.kill('SIGCONT')
    expect(code).toBe(76)
    expect(stdout).toContain('asked')
  })
})
