import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { expect, test } from 'vitest'

const code = `
  import { ignoreSignalsIfChildAgent } from '${new URL('../../src/io/child-agent-signals.ts', import.meta.url)}'
  ignoreSignalsIfChildAgent([process.argv[1]])
  process.stdin.resume().on('end', () => (process.exitCode = 7))
  console.log()`

test.runIf(process.platform === 'linux').each([
  ['agent', true],
  ['status', false],
])('`%s` outlives real-time signals: %s (needs Linux)', async (command, outlives) => {
  const child = spawn(process.execPath, ['--input-type=module', '-e', code, command])
  await once(child.stdout, 'data')
  for (const signal of [35, 50, 64]) process.kill(child.pid, signal)
  child.stdin.destroy()
  expect((await once(child, 'exit'))[0] === 7).toBe(outlives)
})
