import { expect, test } from 'vitest'
import { couldBootstrapAgain } from '../src/faults/lose-disk.ts'

test.each([
  [['n1'], [], true],
  [['n1', 'n2', 'n3'], [], false],
  [['n1', 'n2', 'n3'], ['n2'], true],
])('of the founders %j, n1 and %j without disks could found anew: %s', (founders, blank, could) => {
  const nodes = ['n1', 'n2', 'n3'].map((name) => ({
    name,
    disk: { record: blank.includes(name) ? undefined : { view: {} } },
  }))
  const genesis = founders.map((node) => ({ node, votes: 1 }))
  expect(couldBootstrapAgain({ nodes, options: { genesis } }, nodes[0])).toBe(could)
})
