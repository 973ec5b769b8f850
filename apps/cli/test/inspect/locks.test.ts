// @module-tag extended
import { afterAll, expect, test } from 'vitest'
import { holdfast } from '../support/in-process.ts'
import { startPlayCluster } from '../support/play-cluster.ts'

const cluster = await startPlayCluster({ nodes: 2, timing: 'wan' })
const one = await cluster.connect(0)
const other = await cluster.connect(1)
afterAll(() => Promise.all([one.close(), other.close()]))

const orders = one.lockspace('default')
const table = await orders.acquire('orders', { mode: 'CR' })
await orders.acquire('42', { parent: table })
await orders.acquire('busy', { mode: 'PR', range: { start: 0, end: 9 } })
other.lockspace('default').enqueue({ name: 'busy', mode: 'EX' })
await other.lockspace('elsewhere').acquire('quiet')
await one.lockspace('größe').acquire(Uint8Array.of(0, 255), {
  owner: 'order 42',
  priority: 7,
  persistent: true,
})
await one.lockspace('größe').acquire('\u001b[31mred')
// It has attributes of its own, which are stored in a lockspace that is nobody's.
await one.openLockspace('größe', { attributes: { valueBytes: 8 } })

/** The rows that it prints, without headings, blanks and what changes from run to run. */
async function rows(...args: readonly string[]): Promise<readonly string[]> {
  const { code, stdout, stderr } = await holdfast('locks', '--wide', ...args)
  expect([code, stderr]).toEqual([0, ''])
  const [, ...lines] = stdout.trimEnd().split('\n')
  return lines.map((line) =>
    line
      .replaceAll(/ {2,}/g, ' ')
      .replaceAll(/[\d.]+ (?:ms|s|min)\b/g, 'T')
      .replaceAll(/ \S+ on \S+ \(pid \d+\)/g, ' PROGRAM'),
  )
}

test('locks finds those of a name, also one below others, and tells who blocks whom', async () => {
  const [mine, theirs] = [one, other].map((each) => each.node)
  expect(await rows('--resource', 'orders', '42')).toEqual([
    expect.stringMatching(
      new RegExp(
        `^default/orders > 42 ${mine} granted EX \\w{8}#\\d+ ${mine} T PROGRAM \\d+ 128 (${mine}|${theirs})$`,
      ),
    ),
  ])
  const [holder, waiter] = await rows('--resource', 'busy', '--blockers')
  const id = String.raw`\w{8}#\d+`
  expect(holder).toMatch(
    new RegExp(
      String.raw`^default/busy 0-9 ${mine} granted PR ${id} ${mine} T PROGRAM 128 n\d ${id} PROGRAM EX T$`,
    ),
  )
  expect(waiter).toMatch(
    new RegExp(
      `^default/busy ${mine} waiting 0 EX ${id} ${theirs} T PROGRAM 128 n. ${id} PROGRAM PR T$`,
    ),
  )
})

test('locks finds those of a session and of a node', async () => {
  const [held] = await one.locks()
  const session = `${held?.node}/${held?.session}`
  expect(await rows('--session', session)).toHaveLength(5)
  expect(await rows('--session', held?.sessionId.slice(0, 8))).toHaveLength(5)
  expect(await rows('--session', session, '--lock', String(held?.lock))).toHaveLength(1)
  expect(await rows('--node', other.node ?? '')).toHaveLength(2)
})

test('locks shows all when nothing is asked for, or a whole lockspace', async () => {
  expect(await rows('--all')).toHaveLength(7)
  expect(await rows()).toEqual(await rows('--all'))
  expect(await rows('--space', 'elsewhere')).toHaveLength(1)
})

test('locks shows names as they are given to it, whatever their bytes', async () => {
  const all = await rows('--space', 'größe')
  expect(all).toEqual([
    expect.stringMatching(/^größe\/hex:00ff .*\(persistent\) EX /),
    expect.stringMatching(/^größe\/hex:1b5b33316d726564 /),
  ])
  const [found, ...others] = await rows('--space', 'größe', '--resource', 'hex:00ff')
  expect([others, found]).toEqual([
    [],
    expect.stringMatching(/^größe\/hex:00ff .* \(persistent\) .* T PROGRAM \d+ order 42 7 n\d$/),
  ])
})

test('locks leaves none out, however many there are', async () => {
  const many = one.lockspace('many')
  const calls = Array.from({ length: 1_200 }, (_, index) =>
    many.enqueue({ name: `${index}`, mode: 'NL' }),
  )
  await Promise.all(calls.map(({ completion }) => completion))
  const { code, stdout } = await holdfast('locks', '--space', 'many', '--json')
  const pages = stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line).locks)
  expect([code, pages.map((page) => page.length)]).toEqual([0, [1_000, 200]])
  expect(pages[0][0]).toMatchObject({ forMs: expect.any(Number), directory: expect.any(String) })
  expect(Number.isInteger(pages[0][0].forMs)).toBe(true)
  await Promise.all(calls.map((handle) => handle.unlock()))
})

test('locks marks what is kept, and tells programs of it', async () => {
  const lock = await one.lockspace('shop').acquire('catalogue', { keep: true })
  await lock.unlock()
  expect(await rows('--space', 'shop')).toEqual([
    expect.stringMatching(/^shop\/catalogue .* granted \(kept\) EX /),
  ])
  const { stdout } = await holdfast('locks', '--space', 'shop', '--json')
  expect(JSON.parse(stdout).locks).toMatchObject([{ granted: 'EX', kept: true }])
})

test('locks tells programs, page by page', async () => {
  const { stdout } = await holdfast('locks', '--resource', 'busy', '--blockers', '--json')
  const { locks } = JSON.parse(stdout)
  expect(locks).toMatchObject([
    {
      granted: 'PR',
      range: { start: '0', end: '9' },
      blocks: [{ mode: 'EX' }],
      value: { bytes: '' },
    },
    { wanted: 'EX', position: 0, blockedBy: [{ mode: 'PR' }] },
  ])
})

const wrongCalls: readonly (readonly [readonly string[], string])[] = [
  [['--node', 'n9'], '--node n9: no node is called n9; there are n1, n2'],
  [['--session', 'n9/1'], '--session n9/1: no node is called n9; there are n1, n2'],
  [
    ['--session', 'n1'],
    'n1 is no session: write it as the table shows it, such as 3f9a61c2 or n1/3',
  ],
  [['--session', 'n1/1', '--lock', 'x'], '--lock x must be a whole number'],
  [['--lock', '2'], '--lock 2 needs the session that gave it this number: add --session'],
  [['--space', ''], '--space "" is no name: a name has 1 to 255 bytes, this one 0'],
  [['--resource', ''], '--resource "" is no name: a name has 1 to 255 bytes, this one 0'],
  [['--space', 'x'.repeat(256)], 'is no name: a name has 1 to 255 bytes, this one 256'],
  [['--resource', 'hex:0'], '--resource "hex:0" is no name: "0" is not hexadecimal'],
  [['--address', 'ftp://n1'], '"ftp://n1" is no address: it looks like localhost:7400'],
]

test.each(wrongCalls)('locks %j ends with 64 and one sentence', async (args, sentence) => {
  const { code, stdout, stderr } = await holdfast('locks', ...args)
  expect([code, stdout]).toEqual([64, ''])
  expect(stderr).toContain(sentence)
  expect(stderr.trim().split('\n')).toHaveLength(1)
})

test('locks says that there are none, and where', async () => {
  const none = await holdfast('locks', '--resource', 'nothing')
  expect([none.code, none.stdout]).toEqual([0, 'no locks on default/nothing\n'])
  const empty = await holdfast('locks', '--space', 'empty')
  expect([empty.code, empty.stdout]).toEqual([0, 'no locks in empty\n'])
})

const broken: readonly (readonly [readonly string[], number])[] = [
  [['members', '--address', 'ws://127.0.0.1:9'], 69],
  [['locks', '--session', 'n1'], 64],
  [['members', '--no-such-flag'], 64],
]

test.each(broken)('%j tells programs what is wrong as an object', async (args, exitCode) => {
  const { code, stderr } = await holdfast(...args, '--json')
  expect([code, JSON.parse(stderr)]).toEqual([
    exitCode,
    { message: expect.any(String), event: 'error', exitCode },
  ])
})

test('an unknown command with --json is reported as an object', async () => {
  const { stderr, code } = await holdfast('frob', '--json')
  const message = "unknown command 'frob'"
  expect(JSON.parse(stderr)).toEqual({ event: 'error', message, exitCode: code })
})

test('an unknown flag is shown without its value', async () => {
  for (const flags of [[], ['--json']]) {
    const { stderr } = await holdfast('status', ...flags, "--peer-tokn=a='secret")
    expect(stderr).toContain("unknown option '--peer-tokn'")
    expect(stderr).not.toContain('secret')
  }
})

test('the locks of the lockspace are completed, but no name that a shell would run', async () => {
  await orders.acquire('paper')
  for (const name of ['paß:1', 'pa$(date)', 'other']) await one.lockspace('jobs').acquire(name)
  // On a busy machine the command may give up, as it must not hold up the shell.
  const complete = () => cluster.holdfast(['complete', '--', 'show', '--space', 'jobs', 'pa']).ended
  await expect.poll(complete).toMatchObject({ stdout: 'paß:1\n:4\n' })
})
