import { clientLimits } from '@holdfast/session/internal'
import { expect, test, vi } from 'vitest'
import { CallOrder } from '../src/session/call-order.ts'
import { JointParty } from '../src/session/joint-party.ts'
import { openSession } from '../src/session/session.ts'
import { createFakeNode } from './fake-node.ts'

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

test('the question behind a conversion is asked again until the members have changed and recovered', async () => {
  const [node, onEnd] = [createFakeNode(), vi.fn()]
  const clock = { now: () => node.now, jumps: () => node.jumps }
  const own = { clock, limits: clientLimits(), order: new CallOrder(true), onCallbackError: onEnd }
  const session = await openSession({
    ...own,
    party: new JointParty(),
    port: await node.openPort(),
  })
  session.flush({ space: 's', name: 'a' }, onEnd)
  const { call } = await node.next('query')
  node.emit({ kind: 'refused', call, code: 'changed', reason: 'the cluster has changed' })
  node.emit({ kind: 'report', call: (await node.next('query')).call, locks: [], partial: true })
  expect(onEnd).not.toHaveBeenCalled()
  node.emit({ kind: 'report', call: (await node.next('query')).call, locks: [] })
  expect(onEnd).toHaveBeenCalledOnce()
  session.close()
})
