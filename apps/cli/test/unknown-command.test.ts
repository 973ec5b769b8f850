import { spawnSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { command } from './running.ts'

test('an unknown command with --json is reported as an object', () => {
  const words = ['--conditions=@holdfast/source', command, 'frob', '--json']
  const { stderr, status } = spawnSync(process.execPath, words, { encoding: 'utf8' })
  expect(JSON.parse(stderr)).toEqual({
    event: 'error',
    message: "unknown command 'frob'",
    exitCode: status,
  })
})
