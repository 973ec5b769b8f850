// @module-tag slow
import { basename } from 'node:path'
import { describe, expect, test } from 'vitest'
import { find, read, readEntries } from '../src/entries.ts'
import { readSurface } from '../src/names.ts'
import { makePages, PAGES } from '../src/pages.ts'
import { findUnmentioned } from '../src/rules.ts'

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

  test('in a function without a mention', () => {
    expect(unmentioned(readme, '')).toEqual(['faultyRule of @holdfast/transport/memory'])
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
})
