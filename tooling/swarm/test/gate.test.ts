import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { firstSeedOf } from '../src/cli/gate.ts'

function seedOf(files: Record<string, string>): number {
  const root = mkdtempSync(join(tmpdir(), 'holdfast-gate-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  for (const [file, text] of Object.entries({ 'packages/session/src/a.ts': 'a\n', ...files })) {
    mkdirSync(dirname(join(root, file)), { recursive: true })
    writeFileSync(join(root, file), text)
  }
  return firstSeedOf(root)
}

test.each([
  'packages/session/src/a.ts',
  'packages/lock-engine/src/holder/lock.ts',
  'packages/client/src/index.ts',
  'packages/recovery/src/failover/routes.ts',
  'tooling/swarm/src/checkers/all.ts',
])('a change of %s meets new worlds', (file) => {
  expect(Math.abs(seedOf({ [file]: 'changed' }) - seedOf({}))).toBeGreaterThan(2_000)
})

test.each([
  ['apps/docs/internals/testing.md', 'changed'],
  ['packages/lock-engine/src/takeover/README.md', 'changed'],
  ['packages/session/test/a.test.ts', 'changed'],
  ['packages/session/src/a.ts', 'a\r\n'],
])('%s with %j meets the same worlds', (file, text) => {
  expect(seedOf({ [file]: text })).toBe(seedOf({}))
})
