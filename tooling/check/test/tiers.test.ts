import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { root } from '../src/gates.ts'
import { tierOfFile, tiersOf } from '../src/tiers.ts'

const files = globSync('{packages,apps,tooling}/*/{test,everywhere}/**/*.ts', { cwd: root })
  .filter((path) => !path.endsWith('tiers.test.ts'))
  .map((path) => ({ path, text: readFileSync(join(root, path), 'utf8') }))
const pathsWith = (pattern: RegExp, among = files) =>
  among.filter(({ text }) => pattern.test(text)).map(({ path }) => path)

// The texts are joined, because this file must not seem to have tags itself.
test.for([
  [undefined, undefined, ['quick']],
  [undefined, 'extended', ['quick', 'extended']],
  ['slow', 'extended', ['slow', 'extended']],
  ['extended', undefined, ['extended']],
  ['extended', 'slow', ['extended', 'slow']],
])('a file with the tag %s and a test with %s are in %j', ([ofFile, ofTest, tiers]) => {
  const lines = [ofFile && ['// @module', `tag ${ofFile}`].join('-'), ofTest && `tags: '${ofTest}'`]
  const text = lines.join('\n')
  expect([tierOfFile(text), [...tiersOf(text)]]).toEqual([tiers[0], tiers])
})

test('each tag is written where and as `tiersOf` finds it, so that no command misses its test', () => {
  const helpers = files.filter(({ path }) => !path.endsWith('.test.ts'))
  expect(pathsWith(/\btags:|@module-tag/, helpers)).toEqual([])
  expect(pathsWith(/\btags:(?! '(slow|extended)')/)).toEqual([])
  expect(pathsWith(/(?<!^\/\/ )@module-tag|@module-tag(?! (slow|extended)$)/m)).toEqual([])
})

test('no test has retries', () => {
  expect(pathsWith(/\bretry: [\d{]/)).toEqual([])
  expect(readFileSync(join(root, 'vitest.config.ts'), 'utf8')).not.toContain('retry')
})
