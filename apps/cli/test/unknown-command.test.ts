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

test.each([['node'], ['status', '--json']])(
  'an unknown flag of %s is shown without its value',
  (...args) => {
    const words = ['--conditions=@holdfast/source', command, ...args, "--peer-tokn=a='secret"]
    const { stderr } = spawnSync(process.execPath, words, { encoding: 'utf8' })
    expect(stderr).toContain("unknown option '--peer-tokn'")
    expect(stderr).not.toContain('secret')
  },
)
