import { createRandom } from '@holdfast/primitives'
import { expect, test } from 'vitest'
import { DialOrder } from '../src/world/dial-order.ts'

test('a client dials each node before it dials one again', () => {
  const order = new DialOrder(createRandom(1))
  const nodes = ['n1', 'n2', 'n3']
  for (let round = 0; round < 20; round += 1)
    expect(nodes.map(() => order.next(nodes)).sort()).toEqual(nodes)
})
