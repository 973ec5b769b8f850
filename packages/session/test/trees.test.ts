import { expect, test } from 'vitest'
import { Trees } from '../src/ledger/trees.ts'

const roots = Array.from({ length: 10_000 }, (_, at) => ({
  space: `space/${at % 2}`,
  name: `name/${at >> 1}`,
}))

test('each root keeps its own tree while the table grows, and while others are deleted', () => {
  const table = new Trees()
  const trees = roots.map((root) => table.find(root, true))
  for (const tree of trees.filter((_, at) => at % 3 === 0)) table.delete(tree)
  const wrong = roots.filter(
    (root, at) => table.find({ ...root }) !== (at % 3 === 0 ? undefined : trees[at]),
  )
  expect(wrong).toEqual([])
  expect([table.in('space/1').length, table.in(undefined).length]).toEqual([3_333, 6_666])
})

test('deleting a tree again leaves the next tree of that root', () => {
  const table = new Trees()
  const first = table.find(roots[0], true)
  table.delete(first)
  const second = table.find(roots[0], true)
  table.delete(first)
  expect(table.find(roots[0])).toBe(second)
})
