// @module-tag extended
/** A lock is taken only where it would survive the failure of the node. */
import { expect, test, vi } from 'vitest'
import { FirstLeases } from '../../src/machine/sessions/first-leases.ts'
import {
  connectTo,
  holdAll,
  namesOf,
  nodeOf,
  pairs,
  useNodes,
  warm,
} from '../support/busy-programs.ts'

useNodes()

test.each([
  ['hasSpare', () => false],
  ['trustedUntil', (home) => home.clock.now() + 122],
])('requests avoid a branch that could not fail over, by its %s', async (field, valueIn) => {
  const cluster = await warm()
  const locks = await holdAll(cluster, namesOf('held'))
  const { home } = locks.find((lock) => nodeOf(lock) === 'n3').handle
  const part = field === 'hasSpare' ? home.machine.failover.next : home.machine
  const spy = vi.spyOn(part, field, 'get').mockImplementation(() => valueIn(home))
  expect(await pairs(cluster, namesOf('during'))).toEqual(['n1', 'n2'])
  spy.mockRestore()
  expect(await pairs(cluster, namesOf('after'))).toContain('n3')
})

test('a program with one address goes on to another node when its own gives no lease', async () => {
  let refusing: unknown
  vi.spyOn(FirstLeases.prototype, 'admits').mockImplementation(function () {
    refusing ??= this
    return this !== refusing
  })
  expect(await pairs(await connectTo(2), ['a'])).not.toContain('n3')
})
