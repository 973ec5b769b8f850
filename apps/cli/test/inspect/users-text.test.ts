// @module-tag extended
/** What programs call themselves and their locks cannot write a line, or steer the terminal. */
import { beforeAll, expect, test, vi } from 'vitest'
import { safeOutput } from '../../src/io/terminal.ts'
import { holdfast } from '../support/in-process.ts'
import { startOneNode } from '../support/one-node.ts'

const odd = (word: string): string => `${word}\nFORGED\r\x1b[31m\x9b\u202e\u2028`
const program = await startOneNode()

beforeAll(async () => {
  const [holder, waiter] = [await program(odd('holder')), await program(odd('waiter'))]
  for (const [space, name] of [
    ['default', 'plain'],
    [odd('space'), odd('name')],
  ] as const) {
    await holder.lockspace(space).acquire(name, { label: odd('label'), owner: odd('owner') })
    const waiting = waiter
      .lockspace(space)
      .acquire(name, { label: odd('wish'), owner: odd('other') })
    waiting.catch(() => undefined)
  }
  await vi.waitUntil(async () => (await holder.locks()).length === 4, 60_000)
})

const COMMANDS = [
  ['status'],
  ['sessions', '--wide'],
  ['locks', '--wide', '--blockers'],
  ['locks'],
  ['watch', '--once', '--wide'],
  ['show', 'plain'],
  ['why', 'plain'],
  ['release', 'plain'],
  ['run', '-n', 'plain', 'true'],
  ['locks', '--session', odd('typed')],
  ...['why', 'show', 'release', 'drain', 'end-session', 'timing'].map((one) => [one, odd('typed')]),
  ['locks', '--space', odd('typed')],
  ['locks', '--resource', odd('typed')],
  ['locks', '--node', odd('typed')],
  ['why', '--space', odd('typed'), 'plain'],
  ['run', '-n', '--space', odd('space'), odd('name'), 'true'],
  ['status', odd('--flag')],
  [odd('command')],
  ['status', '--token-file', odd('file')],
].flatMap((words) => [words, words.toSpliced(1, 0, '--json')])

test.for(COMMANDS)('holdfast %s (%#) shows such text as text', { tags: 'slow' }, async (words) => {
  const { stdout, stderr } = await holdfast(...words)
  const lines = `${stdout}${stderr}`.split('\n')
  expect(lines.length).toBeGreaterThan(1)
  expect(lines.filter((line) => /^FORGED|[\p{C}\p{Zl}]/u.test(line))).toEqual([])
})

test('--json keeps the text itself', async () => {
  const { stdout } = await holdfast('sessions', '--json')
  expect(JSON.stringify(JSON.parse(stdout))).toContain(JSON.stringify(odd('holder')))
})

test('only a terminal gets colours, and no other codes', () => {
  const text = '\x1b[31mred\x1b[39m\n\x1b[2J\x1b]0;title\x07'
  expect(safeOutput(text, true)).toBe('\x1b[31mred\x1b[39m\n\\u{1b}[2J\\u{1b}]0;title\\u{7}')
  expect(safeOutput(text)).not.toContain('\x1b')
})

test.skipIf(process.platform === 'win32').each([
  [['node', '--config', '/dev/zero'], '256 KiB'],
  [['shell', '/dev/zero'], '16 MiB'],
  [['status', '--token-file', '/dev/zero'], '64 KiB'],
])('holdfast %j stops reading at %s', async (words, size) => {
  expect(await holdfast(...words)).toMatchObject({
    code: 64,
    stderr: expect.stringContaining(`/dev/zero is larger than ${size}`),
  })
})
