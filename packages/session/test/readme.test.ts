import { expect, test } from 'vitest'
import { loseOneLock } from '../examples/alone.ts'

test('the example of the README loses its lock before the lease of the node is over', () => {
  expect(loseOneLock()).toEqual([
    '0 ms: authority',
    '0 ms: ready',
    '0 ms: completed',
    '931 ms: lost',
    '931 ms: ended',
  ])
})
