/** npm reads the root's `package.json` as it is, when somebody installs from git. `pnpm consumers` does that. */
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'

const root = join(import.meta.dirname, '../../..')
const manifestOf = (folder: string) => readFileSync(join(root, folder, 'package.json'), 'utf8')

test('the root has no version that only pnpm understands', () => {
  expect(manifestOf('.')).not.toMatch(/"(catalog|workspace):/)
})

test('an install inside the checkout builds nothing', () => {
  // A build would fail, because it finds no program.
  const env = { PATH: '', npm_lifecycle_event: 'prepare' }
  const hook = join(root, 'tooling/publish/pack/hook.mjs')
  expect(spawnSync(process.execPath, [hook], { env }).status).toBe(0)
})
