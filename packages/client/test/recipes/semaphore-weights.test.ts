import { describe, expect, test } from 'vitest'
import { handOver } from '../../src/index.ts'
import { semaphore } from '../../src/recipes/index.ts'
import { testCluster } from '../../src/testing/index.ts'
import { turn } from '../support/setting.ts'
import { programs, times, turns } from './semaphore-programs.ts'

describe('several slots', () => {
  test.each([1, 2, 3])('never deadlock, even with different sizes (seed %i)', async (seed) => {
    const { of, untilLocks } = await programs(4, seed)
    let inside = 0
    const use = (at: number, weight = 1 + ((5 * at) % 9)) =>
      of(at, 9 + (at % 4)).request({ weight }, async () => {
        inside += weight
        expect(inside).toBeLessThanOrEqual(12)
        await turns(at)
        inside -= weight
      })
    await Promise.all(times(40, (at) => use(at)))
    await untilLocks(0)
  })

  test('are held in pairs with a weight of 400 of 1,000', async () => {
    const { of } = await programs(2)
    const calls = times(4, () => of(0, 1_000).acquire({ weight: 400 }))
    for (const lock of await Promise.all(calls.splice(0, 2))) lock.release()
    expect((await Promise.all(calls)).map(({ held }) => held)).toEqual([true, true])
  })

  test('are taken all or none', async () => {
    const { of, untilLocks } = await programs(1)
    const three = of(0, 3)
    await three.acquire()
    expect(await three.tryAcquire({ weight: 3 })).toBeUndefined()
    await expect(three.acquire({ weight: 3, timeoutMs: 30 })).rejects.toThrow('its timeout')
    await expect(three.acquire({ weight: 4 })).rejects.toThrow('more than the 3 slots of x')
    await untilLocks(2)
  })

  test.each(['x/1', 'x/2'])('are lost with %s', async (name) => {
    await using cluster = await testCluster()
    const two = semaphore(cluster.lockspace('s'), 'x', { slots: 2 })
    const using = two.request({ weight: 2 }, async (lock) => {
      await cluster.makeLost('s', name)
      expect([lock.held, lock.signal.aborted]).toEqual([false, true])
    })
    await expect(using).rejects.toMatchObject({ code: 'lock-lost' })
    expect(await cluster.locks()).toHaveLength(0)
  })

  test.each(['x/2', 'x/several'])(
    'are collected anew when %s is lost in the wait',
    async (name) => {
      await using cluster = await testCluster()
      const busy = await cluster.makeBusy('s', 'x/1')
      const both = semaphore(cluster.lockspace('s'), 'x', { slots: 2 }).acquire({ weight: 2 })
      await turn()
      await cluster.makeLost('s', name)
      await busy.unlock()
      expect((await both).held).toBe(true)
    },
  )

  test('cannot be handed over, since a ticket is for one lock', async () => {
    await using cluster = await testCluster()
    const both = await semaphore(cluster.lockspace('s'), 'x', { slots: 2 }).acquire({ weight: 2 })
    await expect(handOver(both)).rejects.toThrow('several slots cannot be handed over')
    expect(both.held).toBe(true)
  })

  test('fail a call that needs the slot of its own function, whichever that is', async () => {
    const three = (await programs(1)).of(0, 3)
    const first = await three.acquire()
    const nested = three.request(async () => {
      await first.unlock()
      await three.acquire({ weight: 3 })
    })
    await expect(nested).rejects.toMatchObject({ code: 'lock-deadlock' })
  })

  test('fail a call that their own function awaits', async () => {
    const three = (await programs(1)).of(0, 3)
    const nested = three.request({ weight: 2 }, async () => await three.acquire({ weight: 2 }))
    await expect(nested).rejects.toMatchObject({ code: 'lock-deadlock' })
  })
})
