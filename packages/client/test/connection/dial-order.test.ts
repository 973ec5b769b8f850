import { expect, test } from 'vitest'
import { DialOrder } from '../../src/connection/dial-order.ts'

const [a, b, c] = ['ws://127.0.0.1:1', 'ws://127.0.0.1:2', 'ws://127.0.0.1:3']

test('a session tries its own node last, whatever the protocol', () => {
  expect(new DialOrder([a, b, c]).next([], 'tcp://127.0.0.1:1')).toEqual([b, c, a])
})

test('one unproven address at a time goes ahead of what may be a load balancer', () => {
  const order = new DialOrder([a])
  expect(order.next([b, c], a)).toEqual([b, a, c])
  order.onAnswer([b, a, c], 1)
  expect(order.next([b, c], a)).toEqual([c, a, b])
  order.onAnswer([c, a, b], 0)
  expect(order.next([b, c], a)).toEqual([b, c, a])
})
