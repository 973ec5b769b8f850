// @module-tag extended
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { folder, lacks, run, variables } from './python.ts'

const main = join(folder, 'node_modules/@holdfast/cli/src/main.ts')

test.skipIf(lacks('python3'))('the puppet passes holdfast certify (needs python3)', async () => {
  const certify = [process.execPath, '--conditions=@holdfast/source', main, 'certify']
  const env = { ...process.env, ...variables }
  expect(await run([...certify, 'python3', 'examples/puppet.py'], env)).toMatch(/passed/)
})
