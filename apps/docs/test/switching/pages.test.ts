/** The pages for those who switch show only code that the tests beside this one run. */
import { readFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'

const read = (name: string): string =>
  readFileSync(new URL(`../../${name}`, import.meta.url), 'utf8')
const withoutIndent = (code: string): string => code.trim().replace(/^ +/gm, '')
const versionOf = (name: string): string =>
  JSON.parse(read(`node_modules/${name}/package.json`)).version.replace(/^v/, '')

/** Each imported name with its module. */
function importsOf(code: string): readonly string[] {
  return [...code.matchAll(/^import (.*?) from '(.*?)'$/gms)].flatMap(([, names, from]) =>
    (names.match(/\w+/g) ?? []).map((name) => `${name} of ${from}`),
  )
}

describe.each(['redlock', 'async-mutex', 'proper-lockfile', 'advisory-locks'])(
  'from-%s.md',
  (name) => {
    const examples = [name, 'any-lock']
      .map((one) => read(`examples/switching/${one}.ts`))
      .join('\n')
    const pages = read(`guides/from-${name}.md`) + read('guides/switching.md')
    const blocks = [...pages.matchAll(/^```ts\n(.*?)^```$/gms)]
    const code = blocks.map(([, block]) => block.replace(/^\/\/.*\n/gm, '')).join('\n')

    test('each piece of code stands in the examples', () => {
      const pieces = code.split('\n\n').filter((piece) => !piece.startsWith('import '))
      expect(pieces.length).toBeGreaterThan(12)
      const known = withoutIndent(examples)
      expect(pieces.filter((piece) => !known.includes(`${withoutIndent(piece)}\n`))).toEqual([])
    })

    test('the examples have each of its imports', () => {
      expect(importsOf(code)).toContain('connect of holdfast')
      expect(importsOf(examples)).toEqual(expect.arrayContaining(importsOf(code)))
    })
  },
)

test.each([
  ['redlock', `redlock ${versionOf('redlock')}`],
  ['redlock', `redlock ${versionOf('redlock-4')}`],
  ['redlock', `ioredis ${Number.parseInt(versionOf('ioredis'), 10)} `],
  ['async-mutex', `async-mutex ${versionOf('async-mutex')}`],
  ['proper-lockfile', `proper-lockfile ${versionOf('proper-lockfile')}`],
  ['advisory-locks', `\`pg\` ${Number.parseInt(versionOf('pg'), 10)} `],
])('from-%s.md names the version that is tested: %s', (name, version) => {
  expect(read(`guides/from-${name}.md`)).toContain(version)
})
