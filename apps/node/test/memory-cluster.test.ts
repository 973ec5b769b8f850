import type { MemoryNetwork } from '@holdfast/transport/memory'
import { expect, test } from 'vitest'
import type { Node, NodeEvent, NodeOptions } from '../src/index.ts'
import { names, nodesOfTest } from './memory-nodes.ts'

interface World {
  readonly network: MemoryNetwork
  readonly nodes: ReadonlyMap<string, Node>
  readonly events: (readonly [node: string, event: NodeEvent])[]
}

/** Three whole nodes in this process, over a transport that is not the default one. */
async function startWorld(options: Partial<NodeOptions> = {}): Promise<World> {
  const all = nodesOfTest()
  const events: [string, NodeEvent][] = []
  const nodes = new Map<string, Node>()
  for (const name of names) {
    const onEvent = (event: NodeEvent): void => void events.push([name, event])
    nodes.set(name, await all.start(name, { ...options, onEvent }))
  }
  return { network: all.network, nodes, events }
}

const memberNames = async (node: Node | undefined): Promise<readonly string[] | undefined> =>
  (await node?.status())?.members.map((member) => member.node).toSorted()

const lasting = { timeout: 300_000, interval: 50 }

test('three nodes over a custom transport share locks', async () => {
  const { nodes } = await startWorld()
  const clusters = await Promise.all([...nodes.values()].map((node) => node.connect()))
  const order: bigint[] = []
  await Promise.all(
    clusters.map(async (cluster) => {
      for (let round = 0; round < 10; round += 1) {
        await cluster.lockspace('a').request('b', (lock) => void order.push(lock.token ?? 0n))
      }
    }),
  )
  expect(order).toHaveLength(30)
  expect(order).toEqual(order.toSorted((a, b) => (a < b ? -1 : 1)))
  await Promise.all(clusters.map((cluster) => cluster.close()))
})

test('a node that leaves hands over what it masters: no lock is lost, no value is doubted', async () => {
  const { nodes } = await startWorld()
  const [first, second] = [...nodes.values()]
  const leaving = await first?.connect()
  const staying = await second?.connect()
  // The first user of a name becomes its master.
  const mine = await leaving?.lockspace('a').acquire('b', { mode: 'EX', useValue: true })
  await mine?.convert('NL', { value: new Uint8Array([7]) })
  const theirs = await staying?.lockspace('a').acquire('b', { mode: 'PR', useValue: true })
  await leaving?.close()
  await first?.leave()
  expect(await first?.stopped).toMatchObject({ why: 'left' })
  await expect.poll(() => memberNames(second), lasting).toEqual(['n2', 'n3'])
  expect(theirs?.held).toBe(true)
  await theirs?.convert('EX')
  expect(theirs?.value).toMatchObject({ valid: true })
  expect(theirs?.value?.bytes[0]).toBe(7)
  await staying?.close()
})

test('a node that is cut off loses its locks, is evicted, and comes back by itself as a new start', async () => {
  const { network, nodes, events } = await startWorld()
  const [first, second] = [...nodes.values()]
  const cut = await first?.connect()
  const staying = await second?.connect()
  const lost = await cut?.lockspace('a').acquire('b')
  network.setRule(({ from, to }) => (from.node === 'n1' || to.node === 'n1' ? [] : [0]))
  const lostAt = new Promise((resolve) =>
    lost?.signal.addEventListener('abort', () => resolve(performance.now())),
  )
  const next = await staying?.lockspace('a').acquire('b')
  const grantedAt = performance.now()
  expect(lost?.signal.aborted).toBe(true)
  expect(await lostAt).toBeLessThan(grantedAt)
  expect(next?.token ?? 0n).toBeGreaterThan(lost?.token ?? 0n)
  network.setRule(() => [0])
  await expect.poll(() => memberNames(second), lasting).toEqual(names)
  const said = events.filter(([node]) => node === 'n1').map(([, { kind }]) => kind)
  expect(said).toContain('restarting')
  await next?.unlock()
  await cut?.lockspace('a').request('b', (lock) => expect(lock.held).toBe(true))
  await cut?.close()
  await staying?.close()
})

test('an evicted node comes back with the timing that an operator has ordered since its start', async () => {
  const { network, nodes, events } = await startWorld()
  const [first, second] = [...nodes.values()]
  await using operator = await second?.connect()
  await operator?.ready()
  await operator?.order('timing fast promiseMs=1200')
  network.setRule(({ from, to }) => (from.node === 'n1' || to.node === 'n1' ? [] : [0]))
  await expect.poll(() => memberNames(second), lasting).toEqual(['n2', 'n3'])
  network.setRule(() => [0])
  const kinds = () => events.filter(([node]) => node === 'n1').map(([, { kind }]) => kind)
  await expect.poll(kinds, lasting).toContain('restarting')
  await using cluster = await first?.connect()
  await cluster?.lockspace('a').request('b', { timeoutMs: 100_000 }, () => undefined)
  expect(kinds()).not.toContain('stopped')
})

test('while a fence hangs, the status and the error of a request name it', async () => {
  const { nodes } = await startWorld({ fence: () => new Promise(() => undefined) })
  const [first, , third] = [...nodes.values()]
  await using holder = await third?.connect()
  await holder?.lockspace('a').acquire('b')
  expect((await first?.status())?.unfenced).toBeUndefined()
  await third?.close()
  await expect.poll(async () => (await first?.status())?.unfenced, lasting).toContain('n3')
  await using waiter = await first?.connect()
  const ask = async () => waiter?.lockspace('a').acquire('b', { timeoutMs: 100 }).catch(String)
  await expect.poll(ask, lasting).toContain('the cluster waits for the fence to stop n3')
})
