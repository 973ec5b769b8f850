// @module-tag extended
import { once } from 'node:events'
import { createConnection, createServer } from 'node:net'
import { hostname, userInfo } from 'node:os'
import { pipeline } from 'node:stream'
import type { Cluster, SessionReport } from '@holdfast/client'
import { afterAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { drain } from '../../src/commands/maintain/drain.ts'
import type { Terminal } from '../../src/io/terminal.ts'
import { runLines } from '../shell/run-lines.ts'
import { deadlock } from '../support/deadlock.ts'
import { holdfast } from '../support/in-process.ts'
import { startPlayCluster } from '../support/play-cluster.ts'
import { command, type Ended, SOURCE } from '../support/running.ts'

const cluster = await startPlayCluster({ nodes: 3, timing: 'wan' })
const other = await cluster.connect(1)
afterAll(() => other.close())

/** The objects of a stream. Throws for a line that is no JSON. */
function objectsOf(text: string): readonly unknown[] {
  return text
    .split('\n')
    .slice(0, text === '' || text.endsWith('\n') ? -1 : undefined)
    .map((line) => JSON.parse(line))
}

/** Runs a command with `--json`. */
async function inJson(...args: readonly string[]): Promise<unknown> {
  const { code, stdout, stderr } = await holdfast(...args, '--json')
  return { code, stdout: objectsOf(stdout), stderr: objectsOf(stderr) }
}

/** What a command prints on a screen that is wide enough for each sentence. */
async function unwrapped(...args: readonly string[]) {
  vi.stubEnv('COLUMNS', '1000')
  return await holdfast(...args).finally(() => vi.unstubAllEnvs())
}

/** The sentences that the nodes have logged for one kind of event. */
const logged = (kind: string): readonly unknown[] =>
  cluster.log.filter(({ event }) => event === kind).map(({ message }) => message)

/** A program that holds a lock until it is ended. */
async function program(
  name: string,
  ...flags: readonly string[]
): Promise<{ readonly pid: number; readonly ended: Promise<Ended> }> {
  const work = ['sh', '-c', 'echo works; exec sleep 600']
  const { child, ended, said } = cluster.holdfast(['run', ...flags, name, ...work])
  await said('works')
  return { pid: child.pid ?? 0, ended }
}

describe('a lock', () => {
  test('is traced to the program that has it, and to the one at the end of the chain', async () => {
    const [first = ''] = cluster.addresses
    const { pid, ended } = await program('payroll', '--json', '-v', '--address', first)
    const ledger = await other.lockspace('default').acquire('ledger')
    const waiting = other.lockspace('default').enqueue({ name: 'payroll', mode: 'EX' })
    const words = new RegExp(String.raw`sh on \S+ \(pid ${pid}\)`)
    expect((await holdfast('locks', '--wide', '--resource', 'payroll')).stdout).toMatch(words)
    expect((await holdfast('sessions')).stdout).toMatch(
      new RegExp(`sh +\\S+ +${pid} .* 1 +0$`, 'm'),
    )
    const shown = await unwrapped('show', 'payroll')
    expect(shown.stdout).toMatch(/^default\/payroll is held by\n {2}sh on .*\nand wanted by\n/)
    const why = await unwrapped('why', 'ledger')
    expect(why.stdout).toMatch(
      /^default\/ledger is held by .*\n.* also waits for EX on default\/payroll/,
    )
    expect(why.stdout).toMatch(words)
    expect(why.stdout).toMatch(/waits for no lock.*\n$/)
    const { steps, isCircle } = JSON.parse((await holdfast('why', 'ledger', '--json')).stdout)
    expect([steps.length, isCircle]).toEqual([2, false])
    expect(steps[1].holder.program).toMatchObject({ name: 'sh', pid })
    await expect.poll(() => logged('session-opened')).toContainEqual(expect.stringMatching(words))
    const [watched, seen, status] = await Promise.all([
      holdfast('watch', '--once', '--wide'),
      inJson('watch', '--once'),
      inJson('status'),
    ])
    expect([watched.code, watched.stderr]).toEqual([0, ''])
    expect(watched.stdout).toContain('of 3 votes heard')
    expect(watched.stdout).toMatch(
      new RegExp(`^default/payroll +${words.source} +EX .* 1 .*, for EX$`, 'm'),
    )
    const waits = [{ resource: { name: 'payroll' }, wanted: 'EX' }]
    expect(seen).toMatchObject({ code: 0, stdout: [{ waits }], stderr: [] })
    expect(status).toMatchObject({ code: 0, stdout: [{ use: { waiting: 1 } }], stderr: [] })
    expect(await inJson('release', 'payroll', '--force', '--yes')).toMatchObject({
      code: 0,
      stdout: [],
      stderr: [{ event: 'asked' }, { event: 'free' }],
    })
    const { code, stdout, stderr } = await ended
    expect([code, stdout]).toEqual([76, 'works\n'])
    for (const event of ['granted', 'lost', 'ended']) {
      expect(objectsOf(stderr)).toContainEqual(expect.objectContaining({ event }))
    }
    expect(await waiting.completion).toMatchObject({ outcome: 'granted' })
    await Promise.all([waiting.unlock(), ledger.unlock()])
  })

  test('is taken only with --force, and its next token is higher', { tags: 'slow' }, async () => {
    const { ended } = await program('nightly')
    const refused = await holdfast('release', 'nightly')
    expect([refused.code, refused.stderr]).toEqual([64, expect.stringContaining('add --force')])
    const before = JSON.parse((await holdfast('show', 'nightly', '--json')).stdout).locks[0]
    const next = other.lockspace('default').acquire('nightly')
    const taken = await holdfast('release', 'nightly', '--force', '--yes', '--reason', 'it hangs')
    expect([taken.code, taken.stderr]).toEqual([
      0,
      expect.stringContaining('have lost default/nightly'),
    ])
    const { code, stderr } = await ended
    const told = `lost: revoked .*${userInfo().username} on ${hostname()} .*it hangs`
    expect([code, stderr]).toEqual([76, expect.stringMatching(told)])
    const logLine = `from sh on .*${userInfo().username} on ${hostname()} .*it hangs`
    await expect.poll(() => logged('revoked')).toContainEqual(expect.stringMatching(logLine))
    await using lock = await next
    expect(lock.token).toBeGreaterThan(BigInt(before.token))
    expect((await holdfast('release', 'nobody-has-it', '--force')).stderr).toBe(
      'no program holds default/nobody-has-it\n',
    )
  })
})

test('the chain goes on through runs inside of a run', async () => {
  const inner = await other.lockspace('default').acquire('inner')
  const run = [process.execPath, SOURCE, command, 'run']
  const outer = cluster.holdfast(['run', 'outer', ...run, 'middle', ...run, 'inner', 'true']).ended
  const wait = String.raw`Its command, true under run \d+ on .* waits for EX on default/inner .*`
  await expect
    .poll(async () => (await unwrapped('why', 'outer')).stdout)
    .toMatch(new RegExp(`${wait}\ndefault/inner is held by .*pid ${process.pid}`))
  await inner.unlock()
  expect((await outer).code).toBe(0)
})

test('a cycle of waits is shown with the way out of it', { tags: 'slow' }, async () => {
  const [one, two] = [await cluster.connect(), await cluster.connect()]
  const [first, second] = [one.lockspace('default'), two.lockspace('default')]
  await deadlock([first, 'ledger'], [second, 'stock'])
  await expect.poll(async () => (await holdfast('why', 'ledger')).stdout).toContain('a cycle')
  const [, way = ''] =
    /To break it: holdfast (.*)/.exec((await holdfast('why', 'ledger')).stdout) ?? []
  expect((await holdfast(...way.split(' '), '--yes')).code).toBe(0)
  await expect.poll(async () => (await holdfast('why', 'ledger')).stdout).not.toContain('a cycle')
  await Promise.all([one.close(), two.close()])
})

test('a program is one session with one id, at its present node, and a move loses no lock', async () => {
  const { pid, ended } = await program('long', '--address', cluster.addressOf('n3'))
  const sessionsOf = async (): Promise<readonly SessionReport[]> => {
    const { sessions } = JSON.parse((await holdfast('sessions', '--json')).stdout)
    return sessions.filter((one: SessionReport) => one.program.pid === pid)
  }
  const [before] = await sessionsOf()
  const id = before.id.slice(0, 8)
  expect(await sessionsOf()).toMatchObject([{ node: 'n3', held: 1 }])
  expect((await holdfast('status')).stdout).toContain('Programs: 1; locks held: 1, waited for: 0.')

  expect((await holdfast('drain', 'n3')).code).toBe(0)
  await holdfast('resume', 'n3')
  await expect.poll(sessionsOf).toMatchObject([{ id: before.id, held: 1 }])
  const [{ node, session }] = await sessionsOf()
  expect(node).not.toBe('n3')
  const shown = async (...words: readonly string[]): Promise<string> =>
    (await holdfast(...words)).stdout
  expect(await shown('sessions')).toMatch(new RegExp(`^${id} +${node} +sh `, 'm'))
  expect((await unwrapped('why', 'long')).stdout).toMatch(new RegExp(`as ${id}#\\d+ at ${node}\\.`))
  for (const name of [id, `${node}/${session}`]) {
    const row = new RegExp(`^default/long .* ${id}#\\d+ +${node} `, 'm')
    expect(await shown('locks', '--wide', '--session', name)).toMatch(row)
  }
  await expect
    .poll(() => [...logged('session-ended'), ...logged('session-opened')])
    .toEqual(
      expect.arrayContaining([
        // The old node may see the end of the connection before it learns of the move.
        expect.stringMatching(`(hands on|ends) session ${id} \\(n3/${before.session}\\)`),
        expect.stringContaining(`takes over session ${id} (${node}/${session})`),
      ]),
    )

  expect((await holdfast('end-session', id, '--yes')).stderr).toContain('its locks are free')
  expect((await ended).code).toBe(76)
  for (const words of [['end-session'], ['locks', '--session']])
    expect(await holdfast(...words, id)).toMatchObject({
      code: 64,
      stderr: expect.stringContaining('no session'),
    })
})

test('timing shows the timing, and changes single values of it', async () => {
  expect((await holdfast('timing')).stdout).toBe('wan\n')
  expect((await holdfast('timing', 'sessionTimeoutMs=20000')).code).toBe(64)
  expect((await holdfast('timing', 'batchMs=50')).code).toBe(0)
  await expect
    .poll(() => inJson('timing'))
    .toMatchObject({ stdout: [{ timing: 'wan batchMs=50' }] })
  expect((await holdfast('timing', 'wan')).code).toBe(0)
  await expect.poll(async () => (await holdfast('timing')).stdout).toBe('wan\n')
})

async function tunnelTo(address: string): Promise<string> {
  const port = Number(new URL(address).port)
  const server = createServer((near) => {
    pipeline(near, createConnection(port, '127.0.0.1'), near, () => undefined)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  return `ws://127.0.0.1:${server.address().port}`
}

test('a drained node is shown, until it grants locks again', async () => {
  expect((await holdfast('drain', 'n9')).code).toBe(64)
  expect(await inJson('drain', 'n3')).toMatchObject({
    code: 0,
    stdout: [],
    stderr: expect.arrayContaining([expect.objectContaining({ event: 'drained' })]),
  })
  const hint = 'n3 is drained, and grants no new locks. To end that: holdfast resume n3'
  for (const command of ['status', 'members']) {
    expect((await holdfast(command)).stdout).toContain(hint)
  }
  // A program with one address discovers the other nodes, but not through a tunnel.
  const n3 = cluster.addressOf('n3')
  expect((await cluster.holdfast(['run', '--address', n3, 'x', 'true']).ended).code).toBe(0)
  const alone = ['--address', await tunnelTo(n3), '-w', '1s', 'x', '--', 'true']
  const waited = await holdfast('run', ...alone)
  expect([waited.code, waited.stderr]).toEqual([69, expect.stringContaining('n3 is drained')])
  await holdfast('resume', 'n3')
  // The order has changed the view, and the nodes may still hand resources back to n3.
  await expect.poll(async () => (await holdfast('status')).stdout).toContain('All is well')
})

test('a node is not called drained by a node that has lost its majority meanwhile', async () => {
  const trouble = { why: 'n1 hears 1 of 3 votes', help: 'start n2' }
  const alone = { order: () => undefined, sessions: () => [], status: () => ({ trouble }) }
  const terminal = { tell: () => undefined } as unknown as Terminal
  await expect(drain(alone as unknown as Cluster, 'n3', terminal)).rejects.toMatchObject({
    exitCode: 69,
    message: 'the locks at n3 are not known now: n1 hears 1 of 3 votes; to help: start n2',
  })
})

test('end-session tells the program, frees its locks, and asks before', async () => {
  const { ended } = await program('hangs')
  const [{ node, session }] = JSON.parse((await holdfast('show', 'hangs', '--json')).stdout).locks
  const asked = await holdfast('end-session', `${node}/${session}`)
  expect([asked.code, asked.stderr]).toEqual([
    64,
    expect.stringMatching(/which loses default\/hangs/),
  ])
  expect(await inJson('end-session', `${node}/${session}`, '--yes')).toMatchObject({
    code: 0,
    stdout: [],
    stderr: [{ event: 'asked' }, { event: 'free' }],
  })
  expect((await ended).code).toBe(76)
  expect((await holdfast('end-session', `${node}/${session}`, '--yes')).code).toBe(64)
})

test('`why` tells a program that waits from one that holds', async () => {
  await using reader = await cluster.connect()
  await using writer = await cluster.connect()
  const [reads, writes] = [reader.lockspace('default'), writer.lockspace('default')]
  const readTwice = async () => {
    writes.enqueue({ name: 'pages', mode: 'EX' })
    await writes.whoHas('pages')
    await reads.acquire('pages', { mode: 'PR' })
  }
  reads.request('pages', { mode: 'PR' }, readTwice).catch(() => undefined)
  await expect.poll(async () => (await holdfast('why', 'pages')).stdout).toContain('a cycle')
  const { stdout } = await unwrapped('why', 'pages')
  expect(stdout).toMatch(
    /is held by .*, in PR .*\n.*waits itself.*\n.*is wanted first by .*, in EX .*\n.*a cycle/,
  )
  expect(stdout).not.toContain('undefined')
})

/** Asks n1 until it says so. */
function membersSay(words: RegExp) {
  const ask = async () => {
    const ended = await holdfast('members', '--address', cluster.addressOf('n1'))
    expect(ended.stdout).toMatch(words)
    return ended
  }
  return vi.waitFor(ask, { timeout: 300_000, interval: 200 })
}

test('members shows who leads, what was ordered, and who is away', async () => {
  const well = await membersSay(/3 of 3 votes heard, 2 needed/)
  expect(well.code).toBe(0)
  expect(well.stdout).toMatch(/^n1#1 +1 +member, leads +1 +ws:/m)
  expect(well.stdout).toMatch(/asked n1, which is member and runs release \d+\.\d+/)
  await membersSay(/RELEASE(\nn\d#.* \d+\.\d+\.\d+\S*){3}\n/)
  expect(well.stdout).not.toMatch(/granted|spared/)

  const orders = [
    ['voters', '7', 'at most 7 nodes vote'],
    ['tie-breaker', 'n2', 'ties go to n2'],
  ]
  for (const [name = '', word = '', told = ''] of orders) {
    expect(await holdfast(name, word)).toMatchObject({ code: 0 })
    await membersSay(new RegExp(told))
  }
  const refused = await holdfast('tie-breaker', 'n9')
  expect(refused.code).toBe(64)
  expect(refused.stderr).toContain('n9 is no member of the cluster: start it first')

  cluster.nodes.get('n3')?.kill('SIGKILL')
  const weak = await membersSay(/^n3 +away +1 +ws:/m)
  expect(weak.code).toBe(0)
  expect(weak.stdout).toMatch(/^n3: .*ECONNREFUSED/m)
  expect(weak.stdout).toContain('No other voter can be spared')
})

test('without a majority each command says so, and what helps', async () => {
  expect((await holdfast('status')).stdout).toContain('No other voter can be spared')
  const running = await program('running', '--address', cluster.addressOf('n1'))
  cluster.nodes.get('n2')?.kill('SIGKILL')
  const frozen = await membersSay(/Nothing is granted here/)
  expect(frozen.stdout).toContain('n1 hears 1 of 3 votes, and 2 are needed; it misses n2 and n3')
  expect(frozen.stdout).toContain('To help: start n2 or n3 again')
  const calls = [
    'status',
    'sessions',
    'show x',
    'why x',
    'release x --force',
    'watch --once',
    'locks',
    'members',
    'end-session n1/1 --yes',
    'drain n2',
    'remove n3',
  ]
  const all = await Promise.all(calls.map((call) => holdfast(...call.split(' '))))
  for (const [at, { code, stdout, stderr }] of all.entries()) {
    expect([calls[at], code]).toEqual([calls[at], 69])
    expect(stdout + stderr, calls[at]).toMatch(/n1 hears 1 of 3 votes.*n[23].*to help: /is)
  }
  expect(all.map(({ stdout }) => stdout).join()).not.toMatch(/locks held|No program waits/)
  expect(await running.ended).toMatchObject({
    code: 76,
    stderr: expect.stringMatching(/no lock can be granted now: n1 hears 1 of 3 votes/),
  })
  const { code, complaints } = await runLines(cluster.access, ['request a x EX', 'quit'])
  expect(code).toBe(69)
  expect(complaints).toMatch(/n1 hears 1 of 3 votes.*n[23].*to help: /)
})

test('watch goes on while no node answers', async () => {
  const { child, ended, said } = cluster.holdfast(['watch', '--interval', '100ms'])
  await said('1 of 3 votes')
  await cluster.endNode('n1', 'SIGKILL')
  await said('Nothing can be shown now: no node could be reached')
  cluster.startNode('n1')
  cluster.startNode('n2')
  await said('2 of 3 votes')
  child.kill()
  await ended
})
