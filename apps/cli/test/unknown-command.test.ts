import { expect, test } from 'vitest'
import { startCommand } from './running.ts'

test('an unknown command with --json is reported as an object', async () => {
  const { stderr, code } = await startCommand(['frob', '--json']).ended
  expect(JSON.parse(stderr)).toEqual({
    event: 'error',
    message: "unknown command 'frob'",
    exitCode: code,
  })
})

test.each([['node'], ['status', '--json']])(
  'an unknown flag of %s is shown without its value',
  async (...args) => {
    const { stderr } = await startCommand([...args, "--peer-tokn=a='secret"]).ended
    expect(stderr).toContain("unknown option '--peer-tokn'")
    expect(stderr).not.toContain('secret')
  },
)
