import { spawnSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { command } from './running.ts'

const holdfast = (...args: readonly string[]): string => {
  const words = ['--conditions=@holdfast/source', command, ...args]
  return spawnSync(process.execPath, words, { encoding: 'utf8' }).stdout
}

test.each(['bash', 'zsh', 'fish'])('%s is taught to complete', (shell) => {
  expect(holdfast('completion', shell)).toContain(`# ${shell} completion for holdfast`)
})

test('commands and flags are completed', () => {
  expect(holdfast('complete', '--', 'mem')).toContain('members\t')
  expect(holdfast('complete', '--', 'run', '--sl')).toContain('--slots\t')
})
