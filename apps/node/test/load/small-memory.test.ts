// @module-tag extended
import { type Cluster, connect, type Lock, LockQuotaError } from '@holdfast/client'
import { expect, test } from 'vitest'
import { heapBytesMax, MIB } from '../../src/host/heap-size.ts'
import { isShortAt } from '../../src/host/memory.ts'
import { startNodeProcess } from '../support/node-process.ts'

const token = 'a-token-for-the-clients'

/** Takes locks until the node refuses one. */
async function takeAll(
  cluster: Cluster,
  { useValue, nameLength } = { useValue: true, nameLength: 250 },
): Promise<{ readonly locks: Lock[]; readonly error: unknown }> {
  const space = cluster.lockspace('greedy')
  const locks: Lock[] = []
  for (;;) {
    const names = Array.from({ length: 200 }, (_, at) =>
      `${locks.length + at}`.padEnd(nameLength, 'x'),
    )
    const taken = await Promise.allSettled(names.map((name) => space.acquire(name, { useValue })))
    for (const outcome of taken) if (outcome.status === 'fulfilled') locks.push(outcome.value)
    const refused = taken.find((outcome) => outcome.status === 'rejected')
    if (refused !== undefined) return { locks, error: refused.reason }
  }
}

test('a node whose memory runs short refuses new locks, keeps the others, and takes new ones when some are gone', async () => {
  await using node = await startNodeProcess({
    node: { name: 'n1', listen: { port: 0 }, clientToken: token, limits: { locksMax: 1_000_000 } },
    flags: ['--max-old-space-size=64'],
  })
  await using careful = await connect(node.address, { token })
  await using greedy = await connect(node.address, { token })
  const mine = await careful.lockspace('careful').acquire('mine')
  const { locks, error } = await takeAll(greedy)
  expect(node.lastWords()).toBe('')
  expect(LockQuotaError.is(error), String(error)).toBe(true)
  expect(String(error)).toContain('unlock some, or use another node')
  await expect(connect(node.address, { token })).rejects.toThrow('the memory of this node is short')

  // The node itself takes half of this heap. With a fifth of the locks gone, it can stay above the low watermark.
  const some = locks.splice(0, Math.ceil(locks.length / 2))
  await Promise.all(some.map((lock) => lock.unlock()))
  // There is room again only when V8 has collected the memory of the unlocked ones.
  const another = (): Promise<boolean> =>
    careful.lockspace('careful').request('another', (lock) => lock.held)
  await expect.poll(() => another().catch(String)).toBe(true)
  expect([mine.held, locks.every((lock) => lock.held)]).toEqual([true, true])
})

test('a node lowers its limit only above three quarters of the heap, and lifts it at 70 %', () => {
  expect([0.76, 0.75, 0.71, 0.7].map(isShortAt)).toEqual([true, undefined, undefined, false])
})

// The limits and the true sizes are those that Node.js 26 reports with so much memory, in MiB.
test.each([
  ['in a tiny container', 128, '', 262, 256],
  ['in a small container', 512, '', 268, 256],
  ['in a container of 1.5 GiB', 1_536, '', 816, 768],
  ['on a large machine', 16_384, '', 4_192, 4_096],
  ['with a small heap', 16_384, '--max-old-space-size=512 --max_old_space_size=128', 224, 128],
  ['with a percentage', 1_024, '--max-old-space-size-percentage=75', 792, 768],
  ['with much room for new objects', 1_024, '--max-semi-space-size=20', 608, 512],
])('a node knows its heap %s', (...row) => {
  const [, memory, flags, limit, truth] = row
  const found = heapBytesMax({ limit: limit * MIB, memory: memory * MIB, flags }) / MIB
  expect(found).toBe(truth)
})

test('a node has room to convert all the locks that it has accepted', async () => {
  await using node = await startNodeProcess({
    node: { name: 'n1', listen: { port: 0 }, clientToken: token },
    flags: ['--max-old-space-size=64', '--max-semi-space-size=4'],
  })
  await using cluster = await connect(node.address, { token })
  const { locks, error } = await takeAll(cluster, { useValue: false, nameLength: 8 })
  expect(String(error)).toContain('locks already')
  await Promise.all(locks.map((lock) => lock.convert('PR')))
  expect([node.lastWords(), locks.every((lock) => lock.held)]).toEqual(['', true])
})
