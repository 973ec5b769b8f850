import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'

const parts = ['../reference/glossary.md', '../internals/glossary.md']
  .flatMap((path) => readFileSync(new URL(path, import.meta.url), 'utf8').split(/^## /m))
  .filter((part) => part.startsWith('Terms'))
  .map((part) => [...part.matchAll(/^### (.*)$/gm)].map(([, word = '']) => word))
const words = parts.flat()

test('each part of the glossary is sorted', () => {
  expect(parts).toHaveLength(2)
  for (const part of parts) expect(part).toEqual(part.toSorted())
})

test('no word has two entries, even with another hyphen or in the plural', () => {
  const stems = words.map((word) => word.replace(/[ -]|s$/g, ''))
  expect(stems.filter((stem, at) => stems.indexOf(stem) !== at)).toEqual([])
})

test('each word is in lower case, so that its anchor can be guessed', () => {
  expect(words).toContain('fencing token')
  expect(words.filter((word) => !/^[a-z]+([ -][a-z]+)*$/.test(word))).toEqual([])
})
