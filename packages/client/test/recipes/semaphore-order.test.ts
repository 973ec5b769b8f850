import { describe, expect, test } from 'vitest'
import { handOver, redeem } from '../../src/index.ts'
import { semaphore } from '../../src/recipes/index.ts'
import { testCluster } from '../../src/testing/index.ts'
import { programs, times, turns } from './semaphore-programs.ts'

const IN_ORDER = times(12, (at) => at)

describe.each(['at once', 'one by one'])('callers that come %s', (how) => {
  async function queueUp(request: (place: number) => Promise<unknown>) {
    const calls = []
    for (const place of IN_ORDER) {
      calls.push(request(place))
      if (how === 'one by one') await turns(100)
    }
    await turns(200)
    return calls
  }

  test.each([1, 3])('keep their order if all slots are tickets (%i programs)', async (count) => {
    await using cluster = await testCluster()
    const spaces = await Promise.all(
      times(count, async () => (await cluster.connect()).lockspace('s')),
    )
    const of = (at: number) => semaphore(spaces[at % count], 'x', { slots: 10 })
    const tickets = []
    while (tickets.length < 10) tickets.push(await handOver(await of(0).acquire()))
    const order = []
    const calls = await queueUp((place) => of(place).request(() => order.push(place)))
    await (await redeem(spaces[0], tickets[6])).unlock()
    await Promise.all(calls)
    expect(order).toEqual(IN_ORDER)
  })

  test('get plain locks on slots in their order, whichever is freed', async () => {
    const { of, space, untilLocks } = await programs(1)
    const held = await Promise.all(times(10, (at) => space(0).acquire(`x/${at + 1}`)))
    const order = []
    const calls = await queueUp((place) =>
      of(0, 10)
        .acquire()
        .finally(() => order.push(place)),
    )
    for (const [count, at] of [7, 2, 9, 0, 5, 8, 1, 3, 6, 4].entries()) {
      await held[at].unlock()
      await expect.poll(() => order, { interval: 2 }).toEqual(IN_ORDER.slice(0, count + 1))
    }
    for (const call of calls) await (await call).unlock()
    expect(order).toEqual(IN_ORDER)
    await untilLocks(0)
  })
})

test('the next caller leads when the first gives up, and gets the slot of a permit', async () => {
  const { of, space } = await programs(1)
  await Promise.all(times(3, (at) => space(0).acquire(`x/${at + 2}`)))
  const inside = await of(0, 4).acquire()
  const first = new AbortController()
  const calls = [of(0, 4).acquire({ signal: first.signal }), of(0, 4).acquire(), of(0, 4).acquire()]
  const ends = Promise.allSettled(calls)
  await turns(200)
  first.abort()
  await turns(200)
  await inside.unlock()
  await (await calls[1]).unlock()
  expect((await ends).map(({ value }) => value?.name)).toEqual([undefined, 'x/1', 'x/1'])
})
