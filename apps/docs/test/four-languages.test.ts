// @module-tag slow
import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { expect, test } from 'vitest'
import { startProgram } from './program.ts'

const example = fileURLToPath(new URL('../examples/four-languages/run.ts', import.meta.url))
const runs = (program: string, ...words: string[]): boolean =>
  spawnSync(program, words).status === 0

test('programs in four languages count in turn while their node is killed', async ({ skip }) => {
  const hasC = runs('make', '-v') && runs('cc', '-E', '-include', 'libdlm.h', '-xc', '/dev/null')
  skip(!hasC, 'cc, make or libdlm.h is not installed (Debian: gcc make libdlm-dev)')
  skip(!runs('go', 'version') || !runs('python3', '-V'), 'go or python3 is not installed')
  const { ended, lines } = startProgram(example, [])
  expect([await ended, lines.at(-1)], lines.join('\n')).toEqual([
    0,
    'After 20 turns the counter is 20.',
  ])
  const turns = lines
    .filter((line) => /^ +\d+ {2}/.test(line))
    .map((line) => line.trim().split(/ +/))
  expect(new Set(turns.map(([number]) => number)).size).toBe(20)
  for (const language of ['Node.js', 'Python', 'Go', 'C'])
    expect(turns.filter(([, by]) => by === language)).toHaveLength(5)
  expect(lines).toContain('kill -9 n1, the node of all four programs')
})
