import { expect, test } from 'vitest'
import { steps } from '../examples/alone.ts'

test('the example takes its tables through the steps in order', () => {
  expect(steps).toEqual([
    'install view 2',
    'node 1 holds order/42',
    'repeat pending calls',
    'free the locks of lost nodes',
    'grant again',
  ])
})
