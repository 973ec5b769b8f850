// @module-tag slow
/** A program takes locks for years. So nothing of a lock may stay in its memory, also when the work listens to the signal. */
import { getEventListeners } from 'node:events'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { expect, test } from 'vitest'
import type { Cluster } from '../../src/cluster/cluster.ts'
import { requestAll, runOnce, semaphore } from '../../src/recipes/index.ts'
import { webLocks } from '../../src/web-locks/index.ts'
import { createEngineNode } from '../support/engine-node.ts'

setFlagsFromString('--expose-gc')
const collectGarbage: () => void = runInNewContext('gc')

type Work = (lock: { readonly signal: AbortSignal } | null) => void

/** The signal of a program's whole life. */
const { signal } = new AbortController()

const ways: Record<string, (cluster: Cluster, work: Work) => Promise<unknown>> = {
  request: (cluster, work) => cluster.lockspace('s').request('a', { signal }, work),
  'a web lock': (cluster, work) => webLocks(cluster).request('a', { signal }, work),
  requestAll: (cluster, work) => requestAll(cluster.lockspace('s'), ['a', 'b'], work, { signal }),
  runOnce: (cluster, work) => runOnce(cluster.lockspace('s'), 'a', work, { signal, atLeastMs: 1 }),
  semaphore: (cluster, work) =>
    semaphore(cluster.lockspace('s'), 'a', { slots: 2 }).request(work, { signal }),
}

async function expectFreed(seen: readonly WeakRef<object>[]): Promise<void> {
  const areFreed = (): readonly boolean[] => {
    collectGarbage()
    return seen.map((one) => one.deref() === undefined)
  }
  await expect.poll(areFreed).toEqual([true])
}

test.each(Object.entries(ways))('%s', async (_, take) => {
  await using cluster = await createEngineNode().connect()
  const seen: WeakRef<AbortSignal>[] = []
  await take(cluster, (lock) => {
    lock?.signal.addEventListener('abort', () => undefined)
    if (lock !== null) seen.push(new WeakRef(lock.signal))
  })
  await expectFreed(seen)
  expect(getEventListeners(signal, 'abort')).toEqual([])
})

test('a lockspace that the program has left', async () => {
  await using cluster = await createEngineNode().connect()
  const visit = async (): Promise<WeakRef<object>> => {
    const onRecovery = (): void => undefined
    await (await cluster.openLockspace('s', { onRecovery })).leave()
    return new WeakRef(onRecovery)
  }
  await expectFreed([await visit()])
})
