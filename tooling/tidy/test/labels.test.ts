import { posix } from 'node:path'
import { expect, test } from 'vitest'
import { readFiles, readText } from '../src/read/tree.ts'

const FOLDER = 'apps/docs/internals'
const ROW = /^\| ([A-Z])1(?:–\1(\d+))? \|.*/gm
const COMMENT = /^\s*\/\*[\s\S]*?\*\/|(?:^|\s)\/\/ .*/gm
const LABEL = /\b[A-Z][1-9]\d?\b/g
/** A label that begins a list item or a table row, or follows the word "Invariant". */
const DEFINITION = /(?<=^(?: \* - | \* Invariant |- \*\*|\| ))[A-Z]\d+\b/gm

const families = [...readText(`${FOLDER}/rules.md`).matchAll(ROW)].map(([row, letter, last]) => ({
  letter,
  labels: Array.from({ length: Number(last ?? 1) }, (_, at) => `${letter}${at + 1}`),
  paths: [...row.matchAll(/\]\(([^)#]+)/g)].map(([, link]) => posix.join(FOLDER, link)),
}))

test.each(families)(
  'the index leads to the definitions of $letter',
  ({ letter, labels, paths }) => {
    const defined = paths.flatMap((path) => readText(path).match(DEFINITION) ?? [])
    expect(new Set(defined.filter((label) => label.startsWith(letter)))).toEqual(new Set(labels))
  },
)

test('each label in a comment of the source is in the index', () => {
  const known = new Set(families.flatMap(({ labels }) => labels))
  const uses = readFiles((path) => /\/src\/.*\.ts$/.test(path)).flatMap(({ path, text }) =>
    (text.match(COMMENT)?.join('\n').match(LABEL) ?? []).map((label) => ({ path, label })),
  )
  expect(uses.length).toBeGreaterThan(100)
  expect(uses.filter(({ label }) => !known.has(label))).toEqual([])
})
