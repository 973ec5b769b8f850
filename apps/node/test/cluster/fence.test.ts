// @module-tag extended
/** What the answer of the option `fence` does to the locks of a node that is cut off. */
import { setTimeout as delay } from 'node:timers/promises'
import { TIMING_FAST } from '@holdfast/membership'
import { test } from 'vitest'
import type { Node, NodeOptions } from '../../src/index.ts'
import { MemoryNodes, names } from '../support/memory-nodes.ts'

/**
 * A node that does not lead holds a lock, and is cut off. Returns what happens until another node gets the lock,
 * in its order. The fences of these tests stop nothing, so the holder shows whether the cluster has waited for it.
 */
async function storyOf(
  promiseMs: number,
  fence: NonNullable<NodeOptions['fence']>,
): Promise<readonly string[]> {
  await using all = new MemoryNodes()
  const story: string[] = []
  const nodes: Node[] = []
  const starts = new Map<string, string>()
  let cut: string | undefined
  for (const name of names) {
    const node = await all.start(name, {
      timing: { ...TIMING_FAST, promiseMs },
      limits: { sessionLeaseMs: 3_600_000 },
      async fence(dead, incarnation) {
        // A very busy machine may get another start evicted, too.
        if (starts.get(dead) !== incarnation || dead !== cut) return 'node-and-clients'
        const answer = await fence(dead, incarnation)
        story.push('fenced')
        return answer
      },
      onEvent(event) {
        if (event.kind === 'started' && name !== cut) starts.set(name, event.incarnation)
        if (event.kind === 'fence-failed') story.push(`failed: ${event.reason}`)
      },
    })
    nodes.push(node)
  }
  const [first, second, third] = nodes as [Node, Node, Node]
  while ((await first.status()).members.length < 3) await delay(50)
  const holding = (await first.status()).leader === third.name ? second : third
  await using holder = await holding.connect()
  await using waiter = await first.connect()
  const lock = await holder.lockspace('a').acquire('b')
  cut = holding.name
  all.cutOff(cut)
  await waiter.lockspace('a').acquire('b')
  story.push(lock.held ? 'granted while the holder trusts its lock' : 'granted after the holder')
  await holding.close()
  return story
}

test.concurrent("after the answer 'node' the cluster still waits until the holder has lost its lock", {
  tags: 'slow',
}, async ({ expect }) => {
  const story = await storyOf(2_000, () => Promise.resolve('node'))
  expect(story.slice(-2)).toEqual(['fenced', 'granted after the holder'])
})

test.concurrent("after the answer 'node-and-clients' it does not wait, however long the support of a voter lasts", async ({
  expect,
}) => {
  const story = await storyOf(120_000, () => Promise.resolve('node-and-clients'))
  expect(story.slice(-2)).toEqual(['fenced', 'granted while the holder trusts its lock'])
})

test.concurrent('a fence that rejects is asked again, and the lock waits for it after all support has run out', async ({
  expect,
}) => {
  // The pauses after four failures last 2.25 s, and the support of a voter 1 s.
  const failures = [1, 2, 3, 4].map((count) => `no power switch ${count}`)
  const left = [...failures]
  const story = await storyOf(1_000, () => {
    const reason = left.shift()
    return reason === undefined ? Promise.resolve('node') : Promise.reject(new Error(reason))
  })
  expect([...new Set(story)]).toEqual([
    ...failures.map((reason) => `failed: ${reason}`),
    'fenced',
    'granted after the holder',
  ])
})

test.concurrent('while a fence hangs, the status and the error of a request name it', async ({
  expect,
}) => {
  await using nodes = new MemoryNodes()
  const [n1, , n3] = await nodes.startAll({
    timing: 'default',
    fence: () => new Promise(() => undefined),
  })
  await using holder = await n3.connect()
  await holder.lockspace('a').acquire('b')
  expect((await n1.status()).unfenced).toBeUndefined()
  await n3.close()
  await expect.poll(async () => (await n1.status()).unfenced).toContain('n3')
  await using waiter = await n1.connect()
  const ask = () => waiter.lockspace('a').acquire('b', { timeoutMs: 100 }).catch(String)
  await expect.poll(ask).toContain('the cluster waits for the fence to stop n3')
})
