import { describe, expect, test } from 'vitest'
import { ignoredNames, listPaths, readFiles, readText } from '../src/read/tree.ts'
import { findTopLevelFaults } from '../src/rules/top-level.ts'
import { findWordFaults } from '../src/rules/words.ts'

// Seeds are glued together here, so that this file does not hold what it forbids.
const glue = (...parts: readonly string[]): string => parts.join('')

describe('the repository', () => {
  test('holds no unfinished work, no silenced test, and no trace of a machine', () => {
    const files = readFiles(() => true)
    expect(files.length).toBeGreaterThan(50)
    expect(findWordFaults(files)).toEqual([])
  })

  test('has no code at its top level', () => {
    const entries = listPaths().map((path) => path.split('/')[0] ?? '')
    expect(findTopLevelFaults([...new Set(entries)])).toEqual([])
  })

  test('ignores in git what the walk over it ignores', () => {
    const lines = readText('.gitignore').split('\n')
    expect(ignoredNames.filter((name) => !lines.includes(`${name}/`))).toEqual([])
  })
})

describe('a seeded fault is seen', () => {
  test.each([
    ['a.ts', glue('// TO', 'DO: later')],
    ['a.md', glue('FIX', 'ME')],
    ['packages/a/test/a.test.ts', glue('test.', 'only("x", run)')],
    ['packages/a/test/a.test.ts', glue('describe.', 'skip("x", run)')],
    ['a.ts', glue('export ', "* from './b.ts'")],
    ['a.ts', glue('// @ts-', 'ignore')],
    ['a.md', glue('see /wo', 'rk/main')],
    ['a.ts', glue("const path = '/t", "mp/x'")],
    ['.npmrc', glue('regis', 'try=https://example.test/')],
    ['a.json', glue('"https://npm.arti', 'factory.example.test/x"')],
    ['a.ts', glue("'http://packages.inter", "nal/x'")],
    ['pnpm-lock.yaml', glue('    tar', 'ball: https://example.test/a.tgz')],
  ])('in %s that says %s', (path, text) => {
    expect(findWordFaults([{ path, text: `first line\n${text}\n` }])).toHaveLength(1)
    expect(findWordFaults([{ path, text: 'A sentence on locks.\n' }])).toEqual([])
  })

  test('at the top level, but not in a dot-file or a configuration', () => {
    expect(findTopLevelFaults(['.github', 'CONTRIBUTING.md', 'a.config.ts', 'a.json'])).toEqual([])
    expect(findTopLevelFaults(['notes.txt', 'scripts', 'try.ts'])).toHaveLength(3)
  })
})
