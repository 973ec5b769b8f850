// @module-tag extended
import stringWidth from 'string-width'
import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import { deadlock } from '../support/deadlock.ts'
import { holdfast } from '../support/in-process.ts'
import { startOneNode } from '../support/one-node.ts'
import { startCommand } from '../support/running.ts'

const open = await startOneNode()
afterEach(() => vi.unstubAllEnvs())

const POD = 'billing-worker-7d9f8b6c5d-x2x4z-in-a-namespace-with-a-long-name'
const uuid = (at: number) => `invoice/550e8400-e29b-41d4-a716-${String(at).padStart(12, '0')}`

async function onScreen(...words: readonly string[]) {
  vi.stubEnv('COLUMNS', '80')
  vi.stubEnv('LINES', '24')
  const { code, stdout } = await holdfast(...words)
  expect(code).toBe(0)
  return stdout.trimEnd().split('\n')
}

function expectToFit(lines: readonly string[]) {
  expect(lines.filter((line) => stringWidth(line) > 80)).toEqual([])
  expect(lines.length).toBeLessThan(24)
}

/** Thirty programs with a lock each. The last one also waits for the lock of the first. */
async function crowd() {
  const programs = await Promise.all(Array.from({ length: 30 }, () => open(POD)))
  for (const [at, one] of programs.entries()) await one.lockspace('billing').acquire(uuid(at))
  const last = programs[29].lockspace('billing')
  await last.acquire('請求書'.repeat(20), { range: { start: 2n ** 62n, end: 2n ** 63n } })
  last.enqueue({ name: uuid(0), mode: 'EX' })
  await last.whoHas(uuid(0))
  return { [Symbol.asyncDispose]: () => Promise.all(programs.map((one) => one.close())) }
}

describe('tables', () => {
  test('fit 80 by 24 with the waits first, and `--wide` has everything', async () => {
    await using _ = await crowd()
    for (const [flags, row] of [
      [[], /^ +billing-worker.* EX .* 1 /],
      [['--blockers'], /^ +granted +EX /],
    ]) {
      const locks = await onScreen('locks', ...flags)
      expectToFit(locks)
      expect(locks.slice(1, 3)).toEqual([`billing/${uuid(0)}`, expect.stringMatching(row)])
      expect(locks.at(-1)).toBe('There are more locks: add --wide')
    }
    const sessions = await onScreen('sessions')
    expectToFit(sessions)
    expect(sessions[1]).toMatch(/ 2 +1$/)
    expect(sessions.at(-1)).toBe('10 more sessions: holdfast sessions --wide')
    const watched = await onScreen('watch', '--once')
    expectToFit(watched)
    expect(watched[1]).toBe(`billing/${uuid(0)}`)
    expect(watched.at(-1)).toMatch(/^\d+ more sessions/)
    const all = await onScreen('watch', '--once', '--wide')
    expect(all.filter((line) => line.includes(POD))).toHaveLength(31)
    const wide = await onScreen('locks', '--wide')
    expect(wide.filter((line) => line.includes(POD))).toHaveLength(32)
    expect((await onScreen('sessions', '--wide')).at(-1)).toContain('(this command)')
  })

  test('give a pipe every row and every name', async () => {
    await using _ = await crowd()
    const { stdout } = await holdfast('locks')
    for (let at = 0; at < 30; at += 1) expect(stdout).toContain(`billing/${uuid(at)}`)
    const long = stdout.split('\n').filter((line) => stringWidth(line) > 80)
    expect(long).toEqual([`billing/${'請求書'.repeat(20)}`])
  })
})

describe('status', () => {
  test('shows the oldest wait and a cycle, and its hint leads to that cycle', async () => {
    await using one = await open('billing')
    await using two = await open('shipping')
    const [billing, shipping] = [one.lockspace('shop'), two.lockspace('shop')]
    await deadlock([billing, '-ledger'], [shipping, 'stock'])
    for (let at = 1; at < 30; at += 1)
      shipping.enqueue({ name: '-ledger', mode: 'PR', alone: true })
    await shipping.whoHas('-ledger')
    const lines = await onScreen('status')
    expectToFit(lines)
    expect(lines[0]).toBe('The nodes are healthy, but programs are stuck in a deadlock.')
    const circle = 'Programs wait for each other in a cycle: shop/stock, shop/-ledger'
    expect(lines).toContain(circle)
    const [, hint = ''] = lines.at(-1)?.split('holdfast ') ?? []
    expect((await holdfast(...hint.split(' '))).stdout).toContain('This is a cycle')
    const { oldestWait, circles } = JSON.parse((await holdfast('status', '--json')).stdout)
    expect(oldestWait).toMatchObject({ call: { resource: { name: 'stock' } } })
    expect(circles).toMatchObject([[{ blocker: { program: { name: 'shipping' } } }, {}]])
    const watched = await onScreen('watch', '--once')
    expectToFit(watched)
    expect(watched).toEqual(
      expect.arrayContaining([
        circle,
        expect.stringMatching(/^shop\/-ledger +billing.* 30 .* cycle/),
      ]),
    )
    const { waits } = JSON.parse((await holdfast('watch', '--once', '--json')).stdout)
    expect([waits.length, waits[0].blockedBy.length]).toEqual([31, 1])
  })
})

describe('one row for each lock', () => {
  const SCREENS = ['status', 'watch --once', 'locks']
  const inJson = async (words: string) =>
    JSON.parse((await holdfast(...words.split(' '), '--json')).stdout)
  const queue = (space, name: string, count = 1) => {
    for (let at = 0; at < count; at += 1) space.enqueue({ name, mode: 'EX', alone: true })
    return space.whoHas(name)
  }

  test('thousands of waiters and older waits hide no cycle, and names stay whole', async () => {
    await using holder = await open('stuck-service-7d9f8b6c5d-x2x4z')
    await using one = await open('billing')
    await using two = await open('shipping')
    const [stuck, billing, shipping] = [holder, one, two].map((each) => each.lockspace('shop'))
    for (let at = 0; at < 30; at += 1) {
      await stuck.acquire(uuid(at))
      await queue(billing, uuid(at), at === 0 ? 3_000 : 1)
      // So the first wait is older by more than a list takes.
      if (at === 0) await holdfast('status')
    }
    await deadlock([billing, 'ledger'], [shipping, 'stock'])
    // The longest wait of billing is for the hot lock, and leads to no cycle.
    expect(await inJson('why shop/ledger')).toMatchObject({ isCircle: true, steps: [{}, {}] })
    for (const words of SCREENS) {
      const lines = await onScreen(...words.split(' '))
      expectToFit(lines)
      const at = lines.findIndex((line) => line.startsWith('RESOURCE'))
      expect(lines[at]).toMatch(/HELD BY .* WAITING +SINCE/)
      expect(lines.slice(at + 1, at + 3).join('\n')).toMatch(/^shop\/stock\s+shipping.* cycle$/m)
      const text = lines.join('\n')
      expect(text.split(uuid(0))).toHaveLength(2)
      expect(text).toMatch(/0{12}\n +stuck-service-7d9f8b6c5d-x2x4z\S* +EX .* 3000 /)
      expect(text).not.toContain('…')
    }
    const { contended } = await inJson('status')
    expect(contended[2]).toMatchObject({ waiting: 3_000, holders: 1, isInCircle: false })
    const why = await onScreen('why', `shop/${uuid(0)}`)
    expectToFit(why)
    expect(why.join(' ').split(/ +/)).toEqual(
      expect.arrayContaining([`shop/${uuid(0)}`, 'stuck-service-7d9f8b6c5d-x2x4z']),
    )
  })

  test.each([
    ['two tasks', ['x', 'y']],
    ['a nested request', ['x']],
  ])('a cycle within one process is one everywhere: %s', async (_, names) => {
    await using program = await open('tasks')
    const shop = program.lockspace('shop')
    await deadlock(...names.map((name) => [shop, name] as const))
    expect((await onScreen('why', 'shop/x')).join('\n')).toContain('a cycle within one program')
    for (const words of SCREENS)
      expect((await onScreen(...words.split(' '))).join('\n')).toMatch(/^shop\/x +tasks.* cycle/m)
    expect((await onScreen('status'))[0]).toBe(
      'The nodes are healthy, but a program is stuck in a deadlock.',
    )
    for (const words of ['status', 'watch --once'])
      expect((await inJson(words)).circles).toMatchObject([names.map(() => ({}))])
    const { steps, isCircle } = await inJson('why shop/x')
    expect([isCircle, steps.length, steps[0].waitsFor.blockedBy[0].mode]).toEqual([
      true,
      names.length,
      'EX',
    ])
  })

  test('tasks that queue behind another program are no cycle anywhere', async () => {
    await using one = await open('web-1')
    await using two = await open('web-2')
    await one.lockspace('shop').acquire('x')
    for (const each of [two, one]) await queue(each.lockspace('shop'), 'x')
    expect((await inJson('status')).circles).toEqual([])
    const why = (await onScreen('why', 'shop/x')).join('\n')
    expect(why).toMatch(/also waits .*perhaps\s+in\s+another\s+task/s)
    expect(why).not.toContain('cycle')
  })
})

test('console prints its address, and a port that is taken is an error', async () => {
  const running = startCommand(['console', '--port', '0'])
  onTestFinished(() => void running.child.kill('SIGKILL'))
  await running.said('\n')
  const address = new URL(running.stdout())
  expect(await (await fetch(new URL('state', address))).text()).toContain('"node":"n1"')
  expect(await holdfast('console', '--port', address.port)).toMatchObject({
    code: 69,
    stderr: expect.stringContaining('0 for a free one'),
  })
  expect((await holdfast('console', '--port', '65536')).code).toBe(64)
  running.child.kill('SIGINT')
  expect((await running.ended).code).toBe(0)
})

describe('a name', () => {
  const COMMANDS = ['why', 'show', 'locks --wide --resource']

  test('is accepted as the table prints it', async () => {
    await using program = await open('holder')
    const shop = program.lockspace('shop/eu')
    await shop.acquire('42', { parent: await shop.acquire('or/ders', { mode: 'CR' }) })
    await shop.acquire('a > b')
    await shop.acquire('hex:00')
    await shop.acquire('x'.repeat(255))
    await program.lockspace('default').acquire(uuid(1))
    await program.lockspace(Uint8Array.of(0, 255)).acquire('größe')
    const namesIn = (lines) =>
      lines
        .slice(1)
        .map((line) => line.split(/ {2,}/)[0])
        .filter(Boolean)
    const whole = namesIn(await onScreen('locks', '--wide'))
    const short = namesIn(await onScreen('locks'))
    expect([whole.length, short.join()]).toEqual([7, expect.stringContaining('…')])
    for (const [at, name] of [...whole, ...short].entries()) {
      for (const command of COMMANDS) {
        const { code, stdout, stderr } = await holdfast(...command.split(' '), name)
        expect([name, code, stderr]).toEqual([name, 0, ''])
        expect(stdout.replaceAll('\n', ' ')).toContain(`${whole[at % 7]} `)
        expect(stdout).toMatch(/holder\s+on/)
      }
    }
    for (const words of [['shop/eu/or/ders', '42'], [String.raw`\x00\xff/gr\xc3\xb6\xc3\x9fe`]]) {
      expect((await holdfast('why', ...words)).stdout).toContain('is held by')
    }
    const taken = await holdfast('release', 'shop/eu/a > b', '--force', '--yes')
    expect(taken.stderr).toContain('have lost shop/eu/a > b')
  })

  test('of another lockspace is guessed for people who look, and only offered otherwise', async () => {
    await using program = await open('holder')
    const lock = await program.lockspace('pay roll').acquire('nightly')
    for (const command of COMMANDS) {
      const { stdout } = await holdfast(...command.split(' '), 'nightly')
      expect(stdout).toContain('pay roll/nightly')
    }
    const hint = "There is a lock on pay roll/nightly. Name it as: --space 'pay roll' nightly"
    for (const words of ['release --force --yes', 'show --json', 'why --space default']) {
      const { code, stdout, stderr } = await holdfast(...words.split(' '), 'nightly')
      expect([code, stderr]).toEqual([0, expect.stringContaining(hint)])
      expect(stdout).not.toContain('holder')
    }
    expect(lock.held).toBe(true)
    expect((await holdfast('why', 'nobody-has-it')).stderr).toBe('')
    await program.lockspace('default').acquire('exports/2')
    expect((await holdfast('why', 'exports')).stderr).toBe('')
  })

  test('that fits several locks takes none of them, and the plain reading comes first', async () => {
    await using program = await open('holder')
    for (const space of ['a', 'b']) await program.lockspace(space).acquire('x')
    for (const name of ['x', '…/x']) {
      const { code, stderr } = await holdfast('why', name)
      expect([code, stderr]).toEqual([64, expect.stringContaining('fits 2 locks')])
    }
    await program.lockspace('default').acquire('a/x')
    const { stdout, stderr } = await holdfast('why', 'a/x')
    expect(stdout).toContain('default/a/x is held')
    expect(stderr).toBe('There is another lock on a/x. Name it as: --space a x\n')
  })
})
