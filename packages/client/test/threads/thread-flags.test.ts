import { expect, test } from 'vitest'
import { threadFlags } from '../../src/connection/thread/thread-flags.ts'

test('the thread inherits the flags of a program without preloads', () => {
  const env = { NODE_OPTIONS: '--require /app/.pnp.cjs' }
  expect(threadFlags({ execArgv: ['--use-system-ca'], env })).toEqual({})
})

test.each([
  '-r a.cjs',
  '--require=a.cjs',
  '--import a.mjs',
  '--loader a.mjs',
  '--inspect-brk=0',
  '--config-file=a.json',
])('the thread does not get %s, and still finds its modules', (flag) => {
  const NODE_OPTIONS = String.raw`--require "C:\\my app\\.pnp.cjs" --max-old-space-size=99 -C mine`
  const execArgv = [String.raw`--require=C:\my app\.pnp.cjs`, '--conditions=mine']
  for (const program of [
    { execArgv: flag.split(' '), env: { NODE_OPTIONS, HOME: 'home' } },
    { execArgv: [], env: { NODE_OPTIONS: `${NODE_OPTIONS} ${flag}`, HOME: 'home' } },
  ])
    expect(threadFlags(program)).toEqual({ execArgv, env: { HOME: 'home' } })
})
