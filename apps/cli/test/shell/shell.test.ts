// @module-tag extended
import { mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { afterAll, describe, expect, test, vi } from 'vitest'
import { createHistory, HISTORY_MAX, historyPath } from '../../src/shell/history.ts'
import { Shell } from '../../src/shell/shell.ts'
import { holdfast } from '../support/in-process.ts'
import { startPlayCluster } from '../support/play-cluster.ts'
import { isOnDemand, type Running } from '../support/running.ts'
import { has, usual } from './play-scenario.ts'
import { runLines } from './run-lines.ts'

const cluster = await startPlayCluster({ nodes: 3, timing: 'wan' })
const folder = await mkdtemp(join(tmpdir(), 'holdfast-shell-'))
afterAll(() => rm(folder, { recursive: true }))

let spaces = 0

/** Each run has a lockspace of its own. */
function shell(...args: readonly string[]): Running {
  spaces += 1
  return cluster.holdfast(['shell', '--space', `space-${spaces}`, ...args])
}

async function typed(lines: readonly string[], ...args: readonly string[]) {
  spaces += 1
  return holdfast('shell', '--space', `space-${spaces}`, ...args, await script('typed', lines))
}

async function script(name: string, lines: readonly string[]): Promise<string> {
  const file = join(folder, name)
  await writeFile(file, `${lines.join('\n')}\n`)
  return file
}

test('what is true in simulation is true on real nodes', { tags: 'slow' }, async () => {
  const complaints: string[] = []
  const play = async ({ file, lines }): Promise<void> => {
    complaints.push((await runLines(cluster.access, lines, { file })).complaints)
  }
  // The tests of the lock engine play all of them in simulation.
  const played = usual.filter((_, at) => isOnDemand || at % 12 === 0)
  // A purge takes the orphans of all lockspaces.
  const isPurging = (one): boolean => has(one, /: purge$/)
  const waiting = played.filter((one) => !isPurging(one))
  const actors = Array.from({ length: 16 }, async () => {
    for (let next = waiting.pop(); next !== undefined; next = waiting.pop()) await play(next)
  })
  await Promise.all(actors)
  for (const one of played.filter(isPurging)) {
    await runLines(cluster.access, ['session a', 'purge', 'wait a: purged'])
    await play(one)
  }
  expect(complaints.length).toBeGreaterThan(isOnDemand ? 150 : 12)
  expect(complaints.filter((text) => text !== '')).toEqual([])
})

describe('a script', () => {
  test('opens sessions on the nodes that it names, and shows what is heard', async () => {
    const { code, stdout } = await typed([
      'session a n3',
      'session b n2',
      'a: request x r EX use-value',
      'expect x granted',
      'request y r PR',
      'expect x blocking mode=PR',
      'show',
      'a: query locks',
      'expect a: report locks=2 master=none',
    ])
    expect(code).toBe(0)
    expect(stdout).toMatch(/^a: open on n3 as n3\/\d+$/m)
    expect(stdout).toMatch(/^ {2}x granted mode=EX token=\d+ value="" valid sequence=0$/m)
    expect(stdout).toMatch(/^y +b +space-\d+\/r +request PR$/m)
    expect(stdout).toMatch(/^x +a +space-\d+\/r +EX +PR +\d+$/m)
  })

  test('that begins with a call gets a session for it', async () => {
    const lines = ['request a x EX', 'expect a granted', 'session a', 'main: unlock a']
    expect(await runLines(cluster.access, lines)).toEqual({ code: 0, complaints: '' })
  })

  test('ends with 65 at the first line that is not met, and tells what was heard', async () => {
    const file = await script('unmet.hold', [
      'session a n1',
      'request x r EX',
      'expect x granted mode=PR token=none',
      'show',
    ])
    const { code, stdout, stderr } = await holdfast('shell', file)
    expect(code).toBe(65)
    expect(stderr.split('\n').slice(0, 3)).toEqual([
      `${file}:3: heard something else of x`,
      '  expect x granted mode=PR token=none',
      '             expected  heard',
    ])
    expect(stderr).toMatch(/^! {3}mode +PR +EX$/m)
    expect(stderr).toMatch(/^! {3}token +none +\d+$/m)
    expect(stdout).not.toContain('show')
  })

  test('ends with 65 when nothing is heard in time, or something where nothing should be', async () => {
    const lines = ['session a n1', 'request x r EX']
    const early = await runLines(cluster.access, [
      ...lines,
      'expect x granted',
      'wait x blocking within=20ms',
    ])
    expect(early.code).toBe(65)
    expect(early.complaints).toContain('script:4: heard nothing within 20 ms of x')
    const late = await runLines(cluster.access, [...lines, 'expect-nothing 5s'])
    expect(late.code).toBe(65)
    expect(late.complaints).toMatch(/^! {3}outcome +nothing +granted$/m)
  })

  test('that tells what is heard ends with 65 when it does not tell all of it', async () => {
    const lines = ['session a,b', 'a: request x r PR', '  x granted mode=PR']
    const told = [...lines, 'b: request y r EX', '  x blocking mode=EX']
    expect(await runLines(cluster.access, told)).toEqual({ code: 0, complaints: '' })
    const untold = await runLines(cluster.access, [...lines, 'b: request y r EX no-queue'])
    expect(untold.code).toBe(65)
    expect(untold.complaints).toContain('script:4: no line tells what was heard of y')
    const partly = await runLines(cluster.access, [...lines.slice(0, 2), '  x granted'])
    expect(partly.complaints).toMatch(/^! {3}mode +PR$/m)
  })

  test('ends with 64 before anything is run, with all that is wrong in its form', async () => {
    const file = await script('wrong.hold', ['session a', 'unlok x', '', 'request x r XE'])
    const { code, stdout, stderr } = await holdfast('shell', file)
    expect([code, stdout]).toEqual([64, ''])
    expect(stderr).toContain(`${file}:2:1: no command is called unlok; did you mean unlock?`)
    expect(stderr).toContain(`${file}:4:13: mode: "XE" is not right here`)
  })

  test('ends with 64 at a name that there is not, with 69 where nobody answers', async () => {
    const names = await runLines(cluster.access, ['session a', 'unlock x'])
    expect(names.code).toBe(64)
    expect(names.complaints).toContain('script:2: no lock is called x; there is no lock yet')
    const node = await runLines(cluster.access, ['session a n4'])
    expect(node.code).toBe(64)
    expect(node.complaints).toContain('no node is called n4; did you mean n')
    for (const address of ['ws://127.0.0.1:9', 'tcp://127.0.0.1:9'])
      expect((await runLines(cluster.access, [`session a ${address}`])).code).toBe(69)
    expect((await holdfast('shell', 'no-such-file')).code).toBe(64)
  })
})

describe('the end of the input', () => {
  test('comes after the answers of the calls before it', async () => {
    const running = shell()
    running.child.stdin?.end('session a n1\nrequest x r EX\nquery status\n')
    const { code, stdout } = await running.ended
    expect([code, stdout]).toEqual([0, expect.stringMatching(/^ {2}x granted mode=EX/m)])
    expect(stdout).toMatch(/^ {2}a: report node=n1/m)
  })

  test('does not wait for them after `quit`, nor for a session that is closed', async () => {
    const lines = ['session a n1', 'request x r EX', 'session b', 'request y r EX']
    // Without its timeout, a shell that waits never ends.
    const { answered } = Shell.prototype
    using _ = vi.spyOn(Shell.prototype, 'answered').mockImplementation(function (this: Shell) {
      return answered.call(this, 3_600_000)
    })
    expect((await runLines(cluster.access, [...lines, 'quit'])).code).toBe(0)
    expect(
      (await runLines(cluster.access, [...lines, 'expect x granted', 'a: close', 'b: close'])).code,
    ).toBe(0)
  })
})

describe('the words of the shell', () => {
  test('stand in what the lock manager answers', async () => {
    const { complaints, code } = await runLines(cluster.access, [
      'session a n1',
      'request x r EX',
      'expect x granted',
      'unlock x',
      'expect x unlocked',
      'unlock x',
      'expect x refused reason="there is no lock x in this session"',
      'request y r EX no-queue at-head',
      'expect y refused reason="at-head: nothing is queued with no-queue"',
    ])
    expect([code, complaints]).toEqual([0, ''])
  })

  test('a lock that is gone is not among those that there are', async () => {
    const lines = ['session a n1', 'request x1 r EX', 'expect x1 granted']
    const held = await runLines(cluster.access, [...lines, 'unlock nope'])
    expect(held.complaints).toContain('no lock is called nope; there are x1')
    const gone = await runLines(cluster.access, [
      ...lines,
      'unlock x1',
      'expect x1 unlocked',
      'unlock nope',
    ])
    expect(gone.complaints).toContain('no lock is called nope; there is none any more')
  })

  test('tell in a report what stands below what, which locks are orphans, and no column for nothing', async () => {
    const { stdout } = await typed([
      'session a n1',
      'request p top NL persistent',
      'expect p granted',
      'request c x NL parent=p persistent',
      'request r top/x NL',
      'wait c granted',
      'wait r granted',
      'a: close',
      'session b n1',
      'query locks scope=cluster name=x path=top',
      'wait b: report',
      'query locks scope=cluster name=top/x',
      'wait b: report',
    ])
    expect(stdout).toMatch(/^ +LOCK +RESOURCE +QUEUE +MODE +RANGE +SESSION +MASTER +SINCE$/m)
    expect(stdout).toMatch(/^ +c \(orphan\) +space-\d+\/top > x +granted +NL +n1\/\d+ /m)
  })
})

describe('for programs', () => {
  test('objects go in and come out, a line each', async () => {
    const { code, stdout } = await typed(
      [
        '{"do":"session","session":"a","node":"n2"}',
        '{"do":"request","in":"a","lock":"x","name":"r","mode":"EX","use-value":true}',
        '{"do":"expect","of":"x","outcome":"granted","mode":"EX","valid":true}',
        'unlock x value=hex:00ff',
        '{"do":"wait","of":"x","outcomes":["unlocked"],"within":5000}',
        '{"do":"request","lock":"x","name":"r","mode":"PR","no-queue":true}',
        '{"do":"expect","of":"x","outcome":"denied"}',
      ],
      '--json',
    )
    const out = stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line))
    expect(code).toBe(65)
    expect(out).toMatchObject([
      { event: 'opened', line: 1, session: 'a', node: 'n2' },
      { event: 'sent', line: 2, in: 'a', do: 'request', call: expect.any(Number) },
      {
        event: 'heard',
        of: 'x',
        outcome: 'granted',
        call: out[1].call,
        mode: 'EX',
        token: expect.stringMatching(/^\d+$/),
        value: 'hex:',
        valid: true,
        sequence: 0,
      },
      { event: 'met', line: 3 },
      { event: 'sent', line: 4, do: 'unlock' },
      { event: 'heard', of: 'x', outcome: 'unlocked' },
      { event: 'met', line: 5 },
      { event: 'sent', line: 6 },
      { event: 'heard', of: 'x', outcome: 'granted', mode: 'PR' },
      {
        event: 'unmet',
        line: 7,
        expected: { outcome: 'denied' },
        heard: { outcome: 'granted', mode: 'PR' },
      },
    ])
  })

  test('a program can speak and listen in turn', async () => {
    const running = shell('--json')
    const say = (line: object): void => void running.child.stdin?.write(`${JSON.stringify(line)}\n`)
    say({ do: 'session', session: 'a' })
    await running.said('"event":"opened"')
    say({ do: 'request', lock: 'x', name: 'r', mode: 'PR' })
    await running.said('"outcome":"granted"')
    say({ do: 'quit' })
    expect((await running.ended).code).toBe(0)
  })
})

describe('a session that is lost', () => {
  test('is told, and a line that needs it ends with 76', async () => {
    const running = shell()
    running.child.stdin?.write('session a n2\nrequest x r EX\nexpect x granted\n')
    await running.said('  x granted mode=EX')
    cluster.nodes.get('n2')?.kill('SIGKILL')
    running.child.stdin?.end('wait x lost\nwait a: closed\nconvert x NL\n')
    const { code, stdout, stderr } = await running.ended
    expect(stdout).toMatch(/^ {2}x lost\n {2}a: closed reason=connection-lost/m)
    expect(code).toBe(76)
    expect(stderr).toContain('session a has ended (connection-lost); open it again: session a')
  })
})

describe('the history', () => {
  test('is saved where only its user can read it, the newest first', async () => {
    const path = historyPath({ XDG_STATE_HOME: folder })
    expect(path).toBe(join(folder, 'holdfast', 'shell-history'))
    const history = createHistory(path)
    expect(await history.load()).toEqual([])
    await history.add('session a')
    await history.add('show')
    expect(await history.load()).toEqual(['show', 'session a'])
    expect((await stat(path)).mode & 0o777).toBe(0o600)
  })

  test('does not grow without an end', async () => {
    const path = join(folder, 'long-history')
    const lines = Array.from({ length: 2 * HISTORY_MAX + 1 }, (_, index) => `line ${index}`)
    await writeFile(path, `${lines.join('\n')}\n`)
    const loaded = await createHistory(path).load()
    expect([loaded.length, loaded[0]]).toEqual([HISTORY_MAX, lines.at(-1)])
    expect((await readFile(path, 'utf8')).trim().split('\n')).toHaveLength(HISTORY_MAX)
  })

  test('that cannot be saved is left out', async () => {
    const history = createHistory(join(folder, 'long-history', 'file-is-no-folder'))
    await history.add('show')
    expect(await history.load()).toEqual([])
    expect(basename(historyPath({}))).toBe('shell-history')
  })
})
