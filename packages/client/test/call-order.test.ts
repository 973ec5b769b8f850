import { expect, test } from 'vitest'
import { CallOrder } from '../src/session/call-order.ts'

test('very many lists may wait for one call of a branch', () => {
  const order = new CallOrder(true)
  const [first, branch] = [1, 2].map(() => ({ isCrowded: false, flush: () => undefined }))
  const resource = { space: 's', name: 'a' }
  order.start()
  const calls = order.enter(branch, resource)
  const begun: number[] = []
  for (let at = 0; at < 50_000; at += 1) order.afterOthers(first, resource, () => begun.push(at))
  order.leave(calls)
  expect([begun.length, order.hasWaiting]).toEqual([50_000, false])
  expect(order.enter(branch, resource)).toBeDefined()
})
