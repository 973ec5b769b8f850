// @module-tag slow
/** The packages as they are published, in a project of somebody else. `pnpm consumers` tests more of that. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type Consumer, createConsumer } from '../consumer.ts'

let consumer: Consumer

beforeAll(async () => {
  const ours = ['@holdfast/client', '@holdfast/node', '@holdfast/cli']
  consumer = await createConsumer(ours, { '@types/node': '26' })
})
afterAll(() => consumer.remove())

test.each(['import.mjs', 'require.cjs', 'blocked.mjs'])('%s takes locks', async (file) => {
  expect(await consumer.run(process.execPath, [file])).toBe('done\n')
})

test.each([
  'client',
  'client/recipes',
  'client/web-locks',
  'client/files',
  'client/testing',
  'node',
])('a Node.js that cannot require @holdfast/%s is told that it is too old', async (entry) => {
  const program = `Object.defineProperty(process.versions, 'node', { value: '22.11.0' })
      require('@holdfast/${entry}')`
  const said = await consumer.run(process.execPath, ['--no-require-module', '--eval', program])
  expect(said).toContain('Holdfast needs Node.js 26 or later, and this is 22.11.0')
})

test('npx finds the command', async () => {
  expect(await consumer.run('npx', ['--loglevel=error', '@holdfast/cli', '--version'])).toMatch(
    /^\d+\.\d+\.\d+\n$/,
  )
})

test.each([
  ['the types of Node.js', ['--types', 'node', '--lib', 'es2022']],
  ['no other types', ['--types', '', '--lib', 'es2024']],
])('the types are complete with %s', async (_, options) => {
  const strict = ['--noEmit', '--strict', '--skipLibCheck', 'false', '--module', 'nodenext']
  expect(await consumer.run('tsc', [...strict, ...options, 'strict.mts'])).toBe('')
})

test('a compiler that does not read `exports` finds the types', async () => {
  const manifest = join(consumer.folder, 'node_modules/@holdfast/client/package.json')
  expect(JSON.parse(await readFile(manifest, 'utf8'))).toMatchObject({
    types: './dist/index.d.ts',
    typesVersions: { '*': { recipes: ['./dist/recipes/index.d.ts'] } },
  })
})
