// @module-tag extended
/** Three whole nodes in this process, of which one leaves, dies or is cut off. */
import { type ExpectStatic, test } from 'vitest'
import type { Node, NodeEvent, NodeOptions } from '../../src/index.ts'
import { MemoryNodes, names } from '../support/memory-nodes.ts'

const membersAt = async (node: Node): Promise<readonly string[]> =>
  (await node.status()).members.map((member) => member.node).toSorted()

const serve = async (node: Node): Promise<void> => {
  await using session = await node.connect()
  await session.lockspace('a').request('b', () => undefined)
}

/** Starts the nodes. `kinds` gets the events of n1. */
async function startWatched(nodes: MemoryNodes, options: Partial<NodeOptions> = {}) {
  const kinds: string[] = []
  const onEvent = ({ kind }: NodeEvent): void => void kinds.push(kind)
  const [n1, n2] = [await nodes.start('n1', { ...options, onEvent }), await nodes.start('n2')]
  await nodes.start('n3')
  return { n1, n2, kinds }
}

test.concurrent('a node that leaves hands over what it masters: no lock is lost, no value is doubted', async ({
  expect,
}) => {
  await using nodes = new MemoryNodes()
  const [n1, n2] = await nodes.startAll({ timing: 'wan' })
  const leaving = await n1.connect()
  await using staying = await n2.connect()
  // The first user of a name becomes its master.
  const mine = await leaving.lockspace('a').acquire('b', { mode: 'EX', useValue: true })
  await mine.convert('NL', { value: new Uint8Array([7]) })
  const theirs = await staying.lockspace('a').acquire('b', { mode: 'PR', useValue: true })
  await leaving.close()
  await n1.leave()
  await expect.poll(() => membersAt(n2)).toEqual(['n2', 'n3'])
  await theirs.convert('EX')
  expect([theirs.held, theirs.value?.valid, theirs.value?.bytes[0]]).toEqual([true, true, 7])
})

test.concurrent('a node that is cut off loses its locks, is evicted, and comes back by itself as a new start', {
  tags: 'slow',
}, async ({ expect }) => {
  await using nodes = new MemoryNodes()
  const { n1, n2, kinds } = await startWatched(nodes)
  await using cut = await n1.connect()
  await using staying = await n2.connect()
  const { signal, token = 0n } = await cut.lockspace('a').acquire('b')
  nodes.cutOff('n1')
  const next = await staying.lockspace('a').acquire('b')
  expect(signal.aborted).toBe(true)
  expect(next.token).toBeGreaterThan(token)
  await staying.close()
  nodes.cutOff(undefined)
  await expect.poll(() => membersAt(n2)).toEqual(names)
  expect(kinds).toContain('restarting')
  await cut.lockspace('a').request('b', (lock) => expect(lock.held).toBe(true))
})

test.concurrent('an evicted node comes back with the timing that an operator has ordered since its start', async ({
  expect,
}) => {
  await using nodes = new MemoryNodes()
  const { n1, n2, kinds } = await startWatched(nodes)
  await using operator = await n2.connect()
  await operator.ready()
  await operator.order('timing fast promiseMs=1200')
  nodes.cutOff('n1')
  await expect.poll(() => membersAt(n2)).toEqual(['n2', 'n3'])
  nodes.cutOff(undefined)
  await expect.poll(() => kinds).toContain('restarting')
  await serve(n1)
  expect(kinds).not.toContain('stopped')
})

/** Has n1 evicted while its transport cannot be created, as in a process that is out of file descriptors. */
async function evictWithoutDescriptors(nodes: MemoryNodes, expect: ExpectStatic) {
  const system = { isExhausted: false }
  const { n1, n2, kinds } = await startWatched(nodes, {
    transport(identity) {
      if (system.isExhausted) throw new Error('EMFILE: too many open files')
      return nodes.network.transport(identity)
    },
  })
  const cluster = await n1.connect()
  await cluster.ready()
  await expect.poll(() => membersAt(n2)).toEqual(names)
  system.isExhausted = true
  const hasFailed = async () =>
    /n1 cannot start again.*EMFILE/.test(await n1.status().then(() => '', String))
  // A stall of this process may have restarted n1 just before. That start was no member yet, so it only joins.
  while (!(await hasFailed())) {
    nodes.cutOff('n1')
    await expect.poll(() => membersAt(n2)).toEqual(['n2', 'n3'])
    nodes.cutOff(undefined)
    await expect
      .poll(async () => (await hasFailed()) || (await membersAt(n2)).includes('n1'))
      .toBe(true)
  }
  return { n1, cluster, kinds, system }
}

test.concurrent('an evicted node that cannot start again keeps trying, and its calls wait', async ({
  expect,
}) => {
  await using nodes = new MemoryNodes()
  const { cluster, kinds, system } = await evictWithoutDescriptors(nodes, expect)
  const acquired = cluster.lockspace('a').acquire('b')
  system.isExhausted = false
  expect((await acquired).held).toBe(true)
  expect(kinds).not.toContain('stopped')
})

test.concurrent('a node that cannot start again can be closed, and so can its cluster', async ({
  expect,
}) => {
  await using nodes = new MemoryNodes()
  const { n1, cluster } = await evictWithoutDescriptors(nodes, expect)
  const acquired = cluster
    .lockspace('a')
    .acquire('b')
    .catch((error: unknown) => error)
  await cluster.close()
  expect(await acquired).toMatchObject({ reason: 'asked' })
  await n1.close()
  expect(await n1.stopped).toMatchObject({ why: 'closed' })
})

test.concurrent('a node that is evicted while it leaves stops, and does not come back', async ({
  expect,
}) => {
  await using nodes = new MemoryNodes()
  const { n1, n2, kinds } = await startWatched(nodes)
  await serve(n1)
  await expect.poll(() => membersAt(n2)).toEqual(names)
  nodes.cutOff('n1')
  await expect.poll(() => membersAt(n2)).toEqual(['n2', 'n3'])
  const left = n1.leave().catch((error: unknown) => error)
  nodes.cutOff(undefined)
  await expect.poll(() => kinds.join()).toMatch(/restarting|stopped/)
  expect(kinds).not.toContain('restarting')
  expect(await n1.stopped).toMatchObject({ why: 'evicted' })
  expect(await left).toMatchObject({ code: 'stopped' })
})

test.concurrent('a dead node is replaced under a new name, and the next death stops nobody', async ({
  expect,
}) => {
  await using nodes = new MemoryNodes()
  const [n1, n2, n3] = await nodes.startAll()
  await serve(n1)
  await n3.close()
  const n4 = await nodes.start('n4', { join: true })
  await expect
    .poll(async () => (await n1.status()).members)
    .toContainEqual(expect.objectContaining({ node: 'n4', votes: 1 }))
  await n2.close()
  await serve(n1)
  await serve(n4)
})

test.concurrent('a witness keeps one of two nodes going when the other dies', async ({
  expect,
}) => {
  await using nodes = new MemoryNodes()
  const [n1, n2] = [await nodes.start('n1'), await nodes.start('n2')]
  await nodes.start('n3', { witness: true })
  await serve(n2)
  await n1.close()
  await expect.poll(() => membersAt(n2)).toEqual(['n2'])
  await serve(n2)
})

test.concurrent.for([
  ['keeps its vote', {}, ['n3'], 3],
  // Of the two votes that are left, one would only make the total even.
  ['for good takes its vote along', { permanent: true }, [], 1],
])('a node that leaves %s', async ([, options, missed, total], { expect }) => {
  await using nodes = new MemoryNodes()
  const [n1, , n3] = await nodes.startAll({ timing: 'default' })
  await serve(n3)
  await expect.poll(() => membersAt(n1)).toEqual(names)
  await n3.leave(options)
  await expect.poll(() => membersAt(n1)).toEqual(['n1', 'n2'])
  const { missing, votes } = await n1.status()
  expect([missing?.map(({ node }) => node), votes?.total]).toEqual([missed, total])
})
