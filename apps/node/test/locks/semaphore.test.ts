// @module-tag extended
import { setTimeout as delay } from 'node:timers/promises'
import { semaphore } from '@holdfast/client/recipes'
import { expect, test, vi } from 'vitest'
import { PeerLinks } from '../../src/machine/peers/peer-links.ts'
import { connectTo, nodes, useNodes } from '../support/busy-programs.ts'

useNodes()

const all = (length: number, make) => Promise.all(Array.from({ length }, (_, at) => make(at)))

test('a job costs the nodes fewer messages than three contended locks', async () => {
  const clusters = await all(12, (at) => connectTo(at % 3, { direct: false }))
  const { mock } = vi.spyOn(PeerLinks.prototype, 'push')
  const perJob = async (callers: number, job) => {
    const from = mock.calls.length
    await all(callers, async (at) => {
      for (let round = 0; round < 10; round += 1) await job(clusters[at % 12].lockspace('s'))
    })
    const sent = mock.calls.slice(from).filter(([, { kind }]) => !kind.startsWith('node-'))
    return sent.length / (10 * callers)
  }
  const ofLock = await perJob(12, (space) => space.request('plain', () => delay(1)))
  for (const slots of [6, 96]) {
    const job = (space) => semaphore(space, `x${slots}`, { slots }).request(() => delay(20))
    expect(await perJob(2 * slots, job)).toBeLessThanOrEqual(3 * ofLock)
  }
})

test.each([1, 2])('permits and the order outlast node %i', { tags: 'slow' }, async (leaver) => {
  const cluster = await connectTo(leaver)
  const pool = semaphore(cluster.lockspace('s'), 'x', { slots: 4 })
  const held = await all(4, () => pool.acquire())
  const [order, calls] = [[], []]
  const count = async () =>
    (await Array.fromAsync(cluster.locks({ filter: { search: 'x/' } }))).length
  for (const [place, weight] of [2, 1, 2, 1].entries()) {
    calls.push(pool.request({ weight }, () => order.push(place)))
    await expect.poll(count).toBe(8 + calls.length)
  }
  await nodes[leaver].leave()
  await expect.poll(count).toBe(12)
  expect(
    await all(8, () => semaphore(cluster.lockspace('s'), 'x', { slots: 300 }).inUse()),
  ).toEqual(Array(8).fill(4))
  for (const at of [0, 2]) await held[at].unlock()
  await Promise.all(calls)
  expect(order).toEqual([0, 1, 2, 3])
})
