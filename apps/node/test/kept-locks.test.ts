import { type Cluster, connect, LockLostError, type Lockspace } from '@holdfast/client'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { createNode, type Node } from '../src/index.ts'

const clientToken = 'a-token-for-the-clients'
const keep = { keep: true } as const
let node: Node
let remote: Cluster
let local: Cluster

beforeEach(async () => {
  node = await createNode({ name: 'n1', listen: { port: 0 }, clientToken })
  remote = await connect(node.address, { token: clientToken })
  local = await node.connect()
})
afterEach(() => node.close())

describe('kept locks', () => {
  test('go back and forth between programs that want them, and tokens rise over all', async () => {
    const tokens: bigint[] = []
    const use = async (space: Lockspace, uses: number): Promise<void> => {
      for (let count = 0; count < uses; count += 1) {
        await space.request('a', keep, ({ token }) => void tokens.push(token ?? 0n))
      }
    }
    const spaces = [remote, remote, local, local].map((cluster) => cluster.lockspace('s'))
    // More uses in a row than one grant has tokens for.
    await use(remote.lockspace('s'), 2_500)
    await Promise.all(spaces.map((space) => use(space, 200)))
    expect(tokens).toHaveLength(3_300)
    expect(tokens.every((token, at) => at === 0 || token > (tokens[at - 1] ?? 0n))).toBe(true)
  })

  test('are not held by a stream of uses when somebody else waits', async () => {
    let isOver = false
    const stream = (async () => {
      while (!isOver) await remote.lockspace('s').request('a', keep, () => undefined)
    })()
    await (await local.lockspace('s').acquire('a')).unlock()
    isOver = true
    await stream
  })

  test('are marked in reports, and given back after a tryAcquire', async () => {
    await (await remote.lockspace('s').acquire('a', keep)).unlock()
    expect(await local.locks()).toMatchObject([{ granted: 'EX', kept: true }])
    const other = local.lockspace('s')
    expect(await other.tryAcquire('a')).toBeUndefined()
    await expect.poll(() => other.tryAcquire('a')).toMatchObject({ held: true })
  })

  test('leave a lockspace with the program', async () => {
    const space = await remote.openLockspace('jobs')
    await (await space.acquire('a', keep)).unlock()
    await space.leave()
    expect(await local.locks()).toEqual([])
  })
})

describe('a lock that was granted within the call', () => {
  test('is one like any other: told of others, converted, listed, lost', async () => {
    const space = local.lockspace('s')
    // The first lock may have to wait for a turn of the event loop.
    await (await space.acquire('a')).unlock()
    const lock = await space.acquire('a')
    const heard: string[] = []
    lock.onBlocking((wanted) => heard.push(wanted))
    const waiting = remote.lockspace('s').acquire('a', { mode: 'PR' })
    await expect.poll(() => heard).toEqual(['PR'])
    expect(await lock.handle.completion).toMatchObject({ outcome: 'granted', token: lock.token })
    await lock.convert('PR')
    const other = await waiting
    expect([lock.mode, lock.token, other.held]).toEqual(['PR', undefined, true])
    expect(await remote.locks()).toHaveLength(2)
    const { signal } = lock
    await local.close()
    expect(LockLostError.is(signal.reason)).toBe(true)
    await expect(lock.unlock()).rejects.toThrow(LockLostError)
  })

  test('has a higher token than the grant before, whoever had that', async () => {
    const tokens: bigint[] = []
    for (const cluster of [local, remote, local, local, remote, local]) {
      await cluster.lockspace('s').request('a', ({ token }) => void tokens.push(token ?? 0n))
    }
    expect(tokens).toEqual(tokens.toSorted((a, b) => (a < b ? -1 : 1)))
    expect(new Set(tokens).size).toBe(6)
  })
})
