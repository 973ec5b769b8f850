// @module-tag slow
import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'

test('only a step beyond the lease costs the locks: embedded, remote, with a thread, at an agent', async () => {
  const file = fileURLToPath(new URL('stepped-machine.ts', import.meta.url))
  const harmless = ['60', '500', '-3600000', '500', '0']
  const args = ['--conditions=@holdfast/source', file, ...harmless, '11000']
  const { stdout } = await promisify(execFile)(process.execPath, args)
  expect(stdout.trim().split('\n')).toEqual([
    ...harmless.map((stepMs) => `${stepMs}: true,true,true,true`),
    '11000: false,false,false,false',
  ])
})
