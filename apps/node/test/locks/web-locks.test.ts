import { type LockManager, webLocks } from '@holdfast/client/web-locks'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { MemoryNodes } from '../support/memory-nodes.ts'

type Three = [LockManager, LockManager, LockManager]

const memory = new MemoryNodes()
let clusters = []
/** The locks of three programs, each at its own node. The first one's node masters them. */
let first: LockManager
let second: LockManager
let third: LockManager

beforeAll(async () => {
  const nodes = await memory.startAll({ timing: 'default' })
  clusters = await Promise.all(nodes.map((node) => node.connect()))
  ;[first, second, third] = clusters.map((cluster) => webLocks(cluster)) as Three
  await first.request('first', () => undefined)
})
afterAll(async () => {
  await Promise.all(clusters.map((cluster) => cluster.close({ drainMs: 0 })))
  await memory.close()
})

describe('web locks of a cluster', () => {
  test('are granted in the order of the requests, whatever node masters them', async () => {
    for (const locks of [first, second, third]) {
      const order: number[] = []
      const requests = Array.from({ length: 60 }, (_, at) =>
        locks.request(`name ${at % 40}`, { mode: 'shared' }, () => order.push(at)),
      )
      await Promise.all(requests)
      expect(order).toEqual(order.toSorted((a, b) => a - b))
    }
  })

  test('are listed as they are at the moment of the query', async () => {
    const before = third.query()
    const [inside] = await third.request('listed', () => [third.query()])
    const many = await Promise.all(Array.from({ length: 100 }, () => third.query()))
    const snapshots = [await before, await inside, many.at(-1)]
    expect(snapshots.map((snapshot) => snapshot?.held.length)).toEqual([0, 1, 0])
  })

  test('are stolen from a holder at another node, who hears of it', async () => {
    const granted = Promise.withResolvers<AbortSignal>()
    const robbed = second.request('jobs', ({ signal }) => {
      granted.resolve(signal)
      return new Promise(() => undefined)
    })
    const outcome = robbed.catch((error: unknown) => error)
    const signal = await granted.promise
    expect(await third.request('jobs', { ifAvailable: true }, (lock) => lock)).toBeNull()
    expect(await third.request('jobs', { steal: true }, ({ name }) => name)).toBe('jobs')
    expect(await outcome).toMatchObject({ name: 'AbortError' })
    expect(signal.aborted).toBe(true)
  })

  test('are seen from every node', async () => {
    await first.request('a', async () => {
      await second.request('b', async () => {
        const { held } = await third.query()
        expect(held.map(({ name }) => name).sort()).toEqual(['a', 'b'])
        expect(new Set(held.map(({ clientId }) => clientId)).size).toBe(2)
      })
    })
  })
})
