// @module-tag slow
import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'

test('alone.ts passes and ends, also where it may use neither a port nor a file', async () => {
  const file = fileURLToPath(new URL('../examples/alone.ts', import.meta.url))
  const watch = `data:text/javascript,
    import { createHook } from 'node:async_hooks';
    createHook({ init: (_, type) => /TCP|UDP|PIPESERVER/.test(type) && process.exit(9) }).enable()`
  const flags = ['--conditions=@holdfast/source', '--permission', '--allow-fs-read=*']
  const { stderr } = await promisify(execFile)(process.execPath, [
    ...flags,
    '--import',
    watch,
    file,
  ])
  expect(stderr).toBe('')
})
