// @module-tag extended
import { spawnSync } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import getPort, { portNumbers } from 'get-port'
import { expect, onTestFinished, test } from 'vitest'
import { type Act, readSteps } from './tutorial/steps.ts'
import { Terminal } from './tutorial/terminal.ts'
import { Values, withoutChance, withoutValues } from './tutorial/values.ts'

const pathOf = (name: string): string => fileURLToPath(new URL(name, import.meta.url))
const page = readFileSync(pathOf('../start/tutorial.md'), 'utf8')
const KEYS: Record<string, string> = { Enter: '\n', 'Ctrl-C': '\u0003', 'Ctrl-Z': '\u001a' }
/** The terminal with the log of the cluster, of which the page shows only some lines. */
const LOG = 'C'

test("the tutorial begins with the README's install", () => {
  const [install] = /^npm install \S+/m.exec(page) ?? []
  expect(readFileSync(pathOf('../../../README.md'), 'utf8')).toContain(`\n${install} `)
})

test('a reader who follows the tutorial sees what it shows', async ({ skip }) => {
  const hasTools = spawnSync('sh', ['-c', 'script -V && command -v npx bash']).status === 0
  skip(!hasTools, 'needs bash, npx, and the `script` of util-linux')
  // No other test uses these ports, and the system gives them to no outgoing connection.
  const port = randomInt(24_000, 28_000)
  const folder = install(port)
  const seats = Object.fromEntries(['A', 'B', LOG].map((name) => [name, openSeat(folder)]))
  onTestFinished(async () => {
    await Promise.all(Object.values(seats).map(({ terminal }) => terminal.close()))
    rmSync(folder, { recursive: true, force: true, maxRetries: 10 })
  })
  const values = new Values()
  values.set('7300', String(await getPort({ port: portNumbers(port + 200, port + 300) })))

  for (const step of readSteps(page)) {
    // No reader is quick enough to stop the cluster while a program still unlocks.
    if ('key' in step && step.key === 'Ctrl-C') await untilIdle(seats['A'], seats['B'])
    if ('file' in step) writeFileSync(join(folder, step.file), values.fill(step.text))
    else await act(seats[step.terminal], step, values)
  }

  await untilIdle(...Object.values(seats))
  expect([unread(seats['A']), unread(seats['B'])]).toEqual(['', ''])
  const shown = new Set(Array.from(page.matchAll(/with token (\d+)/g), ([, token]) => token))
  const tokens = [...shown].map((token) => BigInt(values.fill(token)))
  expect(tokens).toHaveLength(9)
  expect(tokens.filter((token, at) => at > 0 && token <= tokens[at - 1])).toEqual([])
})

/** A folder in which `holdfast` and `npx holdfast` are those of the checkout. */
function install(port: number): string {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-tutorial-'))
  mkdirSync(join(folder, 'node_modules/.bin'), { recursive: true })
  writeFileSync(join(folder, 'package.json'), '{}')
  symlinkSync(pathOf('holdfast'), join(folder, 'node_modules/holdfast'))
  // A busy machine may starve a process for longer than the 3 s of the default timing.
  const command = `#!/bin/sh
    if [ "$1" = up ]; then set -- "$@" --port ${port} --timing wan
    else export HOLDFAST_ADDRESS=$(cut -d, -f1 .holdfast/addresses); fi
    exec node '${pathOf('../../cli/src/main.ts')}' "$@"`
  writeFileSync(join(folder, 'node_modules/.bin/holdfast'), command, { mode: 0o755 })
  return folder
}

/** A terminal, and how much of its screen the reader has seen. */
interface Seat {
  readonly terminal: Terminal
  seen: number
}

function openSeat(folder: string): Seat {
  const terminal = new Terminal(folder, {
    PATH: `${dirname(process.execPath)}:${process.env['PATH']}`,
    HOME: folder,
    TERM: 'dumb',
    NODE_OPTIONS: '--conditions=@holdfast/source',
    NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'],
    npm_config_offline: 'true',
    npm_config_progress: 'false',
    npm_config_update_notifier: 'false',
  })
  return { terminal, seen: 0 }
}

const unread = ({ terminal, seen }: Seat): string => terminal.screen.slice(seen)

async function act(seat: Seat, step: Act, values: Values): Promise<void> {
  const { terminal } = seat
  if (step.command !== undefined) {
    await untilIdle(seat)
    terminal.run(values.fill(step.command))
  }
  if (step.key !== undefined) terminal.press(KEYS[step.key])
  if (step.shown.length === 0) return
  await (step.terminal === LOG ? seeAmongOthers : seeExactly)(seat, step.shown, values)
}

async function seeExactly(seat: Seat, shown: readonly string[], values: Values): Promise<void> {
  const expected = withoutChance(shown.join('\n'))
  const wordsOf = (text: string): number => withoutChance(text).split(' ').filter(Boolean).length
  await until(seat.terminal, () => wordsOf(unread(seat)) >= wordsOf(expected))
  const real = withoutChance(unread(seat))
  values.learn(expected, real)
  expect(real).toBe(values.fill(expected))
  seat.seen = seat.terminal.screen.length
}

async function seeAmongOthers(seat: Seat, shown: readonly string[], values: Values): Promise<void> {
  for (const expected of shown.filter((line) => line !== '…').map(withoutChance)) {
    const isIt = (line: string): boolean =>
      withoutValues(withoutChance(line)) === withoutValues(expected)
    await until(seat.terminal, () => unread(seat).split('\n').some(isIt))
    const lines = unread(seat).split('\n')
    const at = lines.findIndex(isIt)
    values.learn(expected, lines[at])
    expect(withoutChance(lines[at])).toBe(values.fill(expected))
    seat.seen += lines.slice(0, at + 1).join('\n').length + 1
  }
}

/** A wait that fails shows the screen. */
function until(terminal: Terminal, isDone: () => boolean): Promise<void> {
  return expect.poll(() => isDone() || terminal.screen).toBe(true)
}

async function untilIdle(...seats: readonly Seat[]): Promise<void> {
  for (const { terminal } of seats) await until(terminal, () => terminal.isIdle)
}
