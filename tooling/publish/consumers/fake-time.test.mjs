// Tests under Vitest that fake the time of their program, which has a node and a lock.
import { setTimeout as delay } from 'node:timers/promises'
import { expect, test, vi } from 'vitest'

/** Longer than a session lives without a keepalive. */
const LONG_MS = 4_000
/** What the test fakes first, or loads first. */
const isFakedBefore = process.env.FAKED === 'before'

test('locks stay', async () => {
  const fake = () => vi.useFakeTimers({ now: new Date('2040-01-01') })
  if (isFakedBefore) fake()
  const { createNode } = await import('@holdfast/node')
  const limits = { sessionLeaseMs: 1_000 }
  const node = await createNode({ name: 'n1', listen: { port: 0 }, limits })
  const { connect } = await import('@holdfast/client')
  const cluster = await connect(node.address)
  const space = cluster.lockspace('names')
  const lock = await space.acquire('name')
  fake()
  await delay(LONG_MS)
  expect(lock.held).toBe(true)
  await lock.unlock()
  await space.request('name', (again) => again.assertHeld())
  await cluster.close()
  await node.close()
}, 60_000)
