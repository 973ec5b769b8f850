/** What the answer of the option `fence` does to the locks of a node that is cut off. */
import { TIMING_FAST } from '@holdfast/membership'
import { expect, test } from 'vitest'
import type { Node, NodeOptions } from '../src/index.ts'
import { names, nodesOfTest } from './memory-nodes.ts'

/**
 * A node that does not lead holds a lock, and is cut off. Returns what happens until another node gets the lock,
 * in its order. The fences of these tests stop nothing, so the holder shows whether the cluster has waited for it.
 */
async function storyOf(
  promiseMs: number,
  fence: NonNullable<NodeOptions['fence']>,
): Promise<readonly string[]> {
  const all = nodesOfTest()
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
  await expect.poll(async () => (await first.status()).members.length).toBe(3)
  const holding = (await first.status()).leader === third.name ? second : third
  await using holder = await holding.connect()
  await using waiter = await first.connect()
  const lock = await holder.lockspace('a').acquire('b')
  cut = holding.name
  all.network.setRule(({ from, to }) => (from.node === cut || to.node === cut ? [] : [0]))
  await waiter.lockspace('a').acquire('b')
  story.push(lock.held ? 'granted while the holder trusts its lock' : 'granted after the holder')
  await holding.close()
  return story
}

test("after the answer 'node' the cluster still waits until the holder has lost its lock", async () => {
  const story = await storyOf(2_000, () => Promise.resolve('node'))
  expect(story.slice(-2)).toEqual(['fenced', 'granted after the holder'])
})

test("after the answer 'node-and-clients' it does not wait, however long its promises last", async () => {
  const story = await storyOf(120_000, () => Promise.resolve('node-and-clients'))
  expect(story.slice(-2)).toEqual(['fenced', 'granted while the holder trusts its lock'])
})

test('a fence that rejects is asked again, and the lock waits for it beyond all promises', async () => {
  // The pauses after four failures last 2.25 s, and the promises 1 s.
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
