// @module-tag slow
import { basename, join } from 'node:path'
import ts from 'typescript'
import { describe, expect, test } from 'vitest'
import { find, ROOT, read, readEntries } from '../src/entries.ts'
import { COMPILER, readSurface } from '../src/names.ts'
import { makePages, PAGES } from '../src/pages.ts'
import { findDeprecatedImports, findUnmentioned } from '../src/rules.ts'

const surface = readSurface(readEntries())
const { names } = surface
const filesOf = (...globs) => find(...globs).map((path) => ({ path, text: read(path) }))
const pages = filesOf('{packages,apps}/**/*.md')

test('a page mentions each public name', () => {
  const advice = 'Explain each in the README of its package, or export it from `internal`'
  expect(findUnmentioned(surface, pages), advice).toEqual([])
})

test('each exported name has a doc comment', () => {
  expect(names.length).toBeGreaterThan(500)
  expect(names.filter(({ hasDocs }) => !hasDocs).map(({ name }) => name)).toEqual([])
})

test('our own sources and examples import no deprecated name', () => {
  // The benchmark also measures the checkouts of earlier releases, which have no other names.
  const sources = filesOf('{packages,apps,tooling}/*/{src,examples}/**/*.ts').filter(
    ({ path }) => !path.startsWith('tooling/bench/'),
  )
  expect(sources.length).toBeGreaterThan(500)
  expect(findDeprecatedImports(names, sources)).toEqual([])
})

test('an editor strikes out the deprecated names, and no public or internal one', () => {
  const file = join(ROOT, 'apps/cli/program-of-a-user.ts')
  const lines = names.map(
    ({ name, entry }, at) =>
      `import type { ${name} as _${at} } from '${entry.types.replace(/\.d\.ts$/, '.js')}'`,
  )
  const textOf = (path) => (path === file ? lines.join('\n') : ts.sys.readFile(path))
  const service = ts.createLanguageService({
    ...ts.sys,
    useCaseSensitiveFileNames: () => true,
    getCompilationSettings: () => COMPILER,
    getDefaultLibFileName: ts.getDefaultLibFilePath,
    getScriptFileNames: () => [file],
    getScriptVersion: () => '1',
    getScriptSnapshot: (path) => ts.ScriptSnapshot.fromString(textOf(path) ?? ''),
  })
  const struck = service
    .getSuggestionDiagnostics(file)
    .filter(({ reportsDeprecated }) => reportsDeprecated)
    .map(({ file: source, start }) => lines[source.getLineAndCharacterOfPosition(start).line])
  const deprecated = lines.filter((_, at) => names[at].status === 'deprecated')
  expect(deprecated.length).toBeGreaterThan(300)
  expect(new Set(struck)).toEqual(new Set(deprecated))
})

test('the pages of the reference are those that the source gives', async () => {
  const made = await makePages(names)
  const advice = 'Run `pnpm reference`, and commit the pages'
  expect(find(`${PAGES}/!(README).md`), advice).toEqual(made.map(({ path }) => path).toSorted())
  for (const { path, text } of made) {
    expect(read(path), advice).toBe(text)
    expect(read(`${PAGES}/README.md`)).toContain(`](${basename(path)})`)
  }
})

describe('a seeded fault is seen', () => {
  const without = pages.map(({ path, text }) => ({
    path,
    text: path.startsWith(PAGES) ? text : text.replaceAll('faultyRule', 'other'),
  }))
  const unmentioned = (path, text) => findUnmentioned(surface, [...without, { path, text }])
  const readme = 'packages/transport/README.md'

  test('in a function without a mention, and in the type that only it leads to', () => {
    expect(unmentioned(readme, '').toSorted()).toEqual([
      'MemoryFaults of @holdfast/transport/memory',
      'faultyRule of @holdfast/transport/memory',
    ])
    expect(unmentioned(readme, 'Call `faultyRule()`.')).toEqual([])
  })

  test.for([
    ['in prose', readme, 'faultyRule'],
    ['as a part of a word', readme, '`faultyRules`'],
    ['in the page of another package', 'packages/store/README.md', '`faultyRule`'],
  ])('in a name that stands only %s', ([, path, text]) => {
    expect(unmentioned(path, text)).toContain('faultyRule of @holdfast/transport/memory')
  })

  test('in a name of `holdfast` that only the reference has', () => {
    const generated = pages.filter(({ path }) => path.startsWith(PAGES))
    expect(generated.some(({ text }) => text.includes('connect('))).toBe(true)
    expect(findUnmentioned(surface, generated)).toContain('connect of @holdfast/client')
  })

  test('in an import of a deprecated name', () => {
    const faults = (from) =>
      findDeprecatedImports(names, [
        { path: 'a.ts', text: `import {\n  type Millis,\n  Fifo as Line,\n} from '${from}'` },
      ])
    expect(faults('@holdfast/primitives')).toEqual(['a.ts imports Fifo of @holdfast/primitives'])
    expect(faults('@holdfast/primitives/internal')).toEqual([])
  })
})
