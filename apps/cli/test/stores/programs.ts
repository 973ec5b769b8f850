/** Programs that embed their node, from a text with the imports of a user. */
import { spawn } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import { type Running, SOURCE, watch } from '../support/running.ts'
import { newFolder } from './servers.ts'

export const sourceOf = (path: string) => new URL(`../../../../${path}`, import.meta.url).href
/** What the README's install gives a program. */
const INSTALLED = {
  holdfast: sourceOf('packages/client/src/index.ts'),
  'holdfast/recipes': sourceOf('packages/client/src/recipes/index.ts'),
  'holdfast/node': sourceOf('apps/node/src/index.ts'),
  'holdfast/store-etcd': sourceOf('packages/store-etcd/src/index.ts'),
  'holdfast/store-kubernetes': sourceOf('packages/store-kubernetes/src/index.ts'),
  'holdfast/store-postgres': sourceOf('packages/store-postgres/src/index.ts'),
  'holdfast/store-sqlite': sourceOf('packages/store-sqlite/src/index.ts'),
  pg: createRequire(sourceOf('packages/store-postgres/')).resolve('pg'),
}

export function programOf(text: string) {
  const cwd = newFolder()
  const file = join(cwd, 'program.mjs')
  writeFileSync(
    file,
    text.replace(/from '([^']+)'/g, (_, name) => `from '${INSTALLED[name] ?? name}'`),
  )
  const start = (more = {}, flags = []): Running => {
    const env = { ...process.env, TMPDIR: cwd, ...more }
    const running = watch(spawn(process.execPath, [SOURCE, ...flags, file], { cwd, env }))
    onTestFinished(() => running.child.kill('SIGTERM') && running.ended)
    return running
  }
  return { cwd, file, start }
}
