import type { Cluster, LockReport } from '@holdfast/client'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { Node } from '../../src/index.ts'
import { MemoryNodes, names } from '../support/memory-nodes.ts'

const memory = new MemoryNodes()
let nodes: readonly Node[]
let clusters: readonly Cluster[]

beforeAll(async () => {
  // A busy machine may stall this process for longer than the default lease.
  nodes = await memory.startAll({ timing: 'wan' })
  clusters = await Promise.all(nodes.map((node) => node.connect()))
})
afterAll(async () => {
  await Promise.all(clusters.map((cluster) => cluster.close()))
  await memory.close()
})

async function find(
  cluster: Cluster | undefined,
  filter: Parameters<Cluster['locks']>[0]['filter'] = {},
  pageSize = 1_000,
): Promise<readonly LockReport[]> {
  const found: LockReport[] = []
  for await (const lock of cluster?.locks({ filter, pageSize }) ?? []) found.push(lock)
  return found
}

describe('queries at real nodes', () => {
  test('tell who holds, who waits, and why, from any node', async () => {
    const [first, second, third] = clusters
    const held = await first?.lockspace('q').acquire('a', { mode: 'PR' })
    const waiting = second?.lockspace('q').acquire('a', { mode: 'EX' })
    const resource = { space: 'q', name: 'a' }
    const filter = { resource, details: true }
    await expect.poll(async () => (await find(third, filter)).length).toBe(2)
    for (const cluster of clusters) {
      const [holder, waiter] = await find(cluster, filter)
      expect(holder).toMatchObject({ node: 'n1', queue: 'granted', granted: 'PR', blockedBy: [] })
      expect(holder?.blocks).toMatchObject([{ node: 'n2', queue: 'waiting', mode: 'EX' }])
      expect(waiter).toMatchObject({ node: 'n2', queue: 'waiting', wanted: 'EX', position: 0 })
      expect(waiter?.blockedBy).toMatchObject([{ node: 'n1', queue: 'granted', mode: 'PR' }])
      expect(waiter?.counts).toMatchObject({ granted: 1, waiting: 1 })
      const { master, directory = '' } = holder ?? {}
      expect([master, names.includes(directory)]).toEqual(['n1', true])
    }
    expect(await find(third, { ...filter, node: 'n2' })).toHaveLength(1)
    await held?.unlock()
    await (await waiting)?.unlock()
  })

  test('find the resources with waits, and those with a text in their names', async () => {
    const [first, second, third] = clusters
    const space = first?.lockspace('sought')
    await using _compact = await space?.acquire('größe/1')
    await using parent = await space?.acquire('tree')
    await using _child = await space?.acquire('größe/2', { parent })
    const waiting = second?.lockspace('sought').enqueue({ name: 'tree', mode: 'PR' })
    const namesOf = async (filter) => (await find(third, filter, 1)).map((one) => one.resource.name)
    await expect.poll(() => namesOf({ contended: true })).toEqual(['tree', 'tree'])
    expect(await namesOf({ search: 'öße/' })).toHaveLength(2)
    expect(await namesOf({ search: 'ght/tree > gr' })).toHaveLength(1)
    expect(await namesOf({ search: 'sought/', contended: true, node: 'n2' })).toEqual(['tree'])
    const resource = { space: 'sought', name: 'größe/1' }
    expect(await namesOf({ resource, contended: true })).toEqual([])
    await waiting?.unlock()
  })

  test('find a compact lock once, although a waiter comes during the search', async () => {
    const space = clusters[0]?.lockspace('once')
    await using a = await space?.acquire('a')
    await using b = await space?.acquire('b')
    const held: number[] = []
    const waits = []
    for await (const lock of clusters[0]?.locks({ filter: { search: 'once/' }, pageSize: 1 }) ??
      []) {
      if (lock.queue === 'granted') held.push(lock.lock)
      if (waits.length > 0) continue
      for (const name of ['a', 'b']) waits.push(space?.enqueue({ name, mode: 'EX', alone: true }))
    }
    expect(held).toEqual([a?.handle.number, b?.handle.number])
    await Promise.all(waits.map((one) => one.unlock()))
  })

  test('count the grants of each member, on request', async () => {
    const grants = async () =>
      (await clusters[0]?.status({ counts: true }))?.members.map(({ counts }) => counts?.grants)
    const [n1, n2, n3] = await grants()
    await clusters[1]?.lockspace('q').request('counted', () => 0)
    const after = await grants()
    expect([after[0], after[1] > n2, after[2]]).toEqual([n1, true, n3])
    expect((await clusters[0]?.status())?.members[0]).not.toHaveProperty('counts')
  })

  test('let an error say who has the lock', async () => {
    const [first, second] = clusters
    await using lock = await first?.lockspace('q').acquire('mine', { mode: 'PR' })
    const late = second?.lockspace('q').acquire('mine', { timeoutMs: 50 })
    await expect(late).rejects.toThrow(
      new RegExp(`^EX on q/mine: .*; PR is held by .* on .* \\(pid ${process.pid}\\) for `),
    )
    await using _other = await second?.lockspace('q').acquire('mine', { mode: 'PR' })
    // The lock that is converted is not among the holders in its way.
    await expect(lock?.convert('EX', { timeoutMs: 50 })).rejects.toThrow(
      new RegExp(`^EX on q/mine: .*; PR is held by .* \\(pid ${process.pid}\\) for \\d+ ms$`),
    )
    const busy = /^EX on q\/mine: busy, .*; PR is held by .* \(pid \d+\) for /
    await expect(lock?.convert('EX', { noQueue: true })).rejects.toThrow(busy)
    await expect(first?.lockspace('q').acquire('mine', { noQueue: true })).rejects.toThrow(busy)
    expect(lock?.held).toBe(true)
  })

  test('let an error name only a holder that is in the way', async () => {
    const [first, second] = clusters
    const [mine, theirs] = [first?.lockspace('q'), second?.lockspace('q')]
    await using part = await mine?.acquire('parts', { range: { start: 0, end: 9 } })
    await using reader = await mine?.acquire('parts', { mode: 'CR', range: { start: 10, end: 29 } })
    await using writer = await mine?.acquire('parts', { mode: 'PW', range: { start: 20, end: 29 } })
    const late = theirs?.acquire('parts', {
      mode: 'CW',
      range: { start: 15, end: 25 },
      timeoutMs: 50,
    })
    await expect(late).rejects.toThrow(/; PW is held by .* for \d+ ms$/)
    expect([part, reader, writer].every((lock) => lock?.held)).toBe(true)
  })

  test('let `whoHas` name only a holder that conflicts, also among many', async () => {
    const [first, second] = clusters
    const [mine, theirs] = [first?.lockspace('q').as('me'), second?.lockspace('q')]
    const part = (at: number) => ({ start: 10 * at, end: 10 * at + 9 })
    const locks = await Promise.all(
      Array.from({ length: 40 }, (_, at) => mine?.acquire('f', { mode: 'PR', range: part(at) })),
    )
    expect(await theirs?.whoHas('f', { mode: 'EX', range: part(50) })).toBeUndefined()
    expect(await theirs?.whoHas('f', { mode: 'PR' })).toBeUndefined()
    expect(await mine?.whoHas('f', { mode: 'EX' })).toBeUndefined()
    expect(await mine?.whoHas('f')).toMatch(/^PR is held by .*, and by others$/)
    expect(await theirs?.whoHas('f', { range: part(39) })).toMatch(/ in the range 390-399 for /)
    await Promise.all(locks.map((lock) => lock?.unlock()))
  })

  test('let an error name the waiter before it, when no holder conflicts', async () => {
    const [mine, theirs] = clusters.map((cluster) => cluster.lockspace('q'))
    await using _held = await mine?.acquire('g', { range: { start: 0, end: 100 } })
    const waiter = theirs?.enqueue({ name: 'g', mode: 'PW', range: { start: 40, end: 60 } })
    await expect(
      theirs?.acquire('g', { range: { start: 500, end: 600 }, timeoutMs: 50 }),
    ).rejects.toThrow(/timeout; [^;]* is ahead in the queue, and waits for PW in the range 40-60$/)
    await waiter?.unlock()
  })

  test('go through many locks of long names, in pages, in frames that fit', async () => {
    const [first, second] = clusters
    const space = first?.lockspace('\u00ff'.repeat(100))
    const locks = Array.from({ length: 700 }, (_, count) =>
      space?.enqueue({ name: `${count}`.padEnd(100, '\u00ff'), mode: 'NL', owner: 'ö'.repeat(64) }),
    )
    await Promise.all(locks.map((lock) => lock?.completion))
    const found = await find(second, { details: true }, 300)
    expect(found.filter(({ owner }) => owner !== undefined)).toHaveLength(700)
    expect(new Set(found.map(({ session, lock }) => `${session}#${lock}`)).size).toBe(found.length)
    expect((await second?.status())?.members).toHaveLength(3)
  })

  test('are refused with words when they make no sense', async () => {
    await expect(find(clusters[0], { node: 'n9' })).rejects.toThrow('no node n9')
  })

  test('give all that one node masters, however much it is, and nothing of others', async () => {
    const [first, second] = clusters
    const space = first?.lockspace('many')
    const locks = Array.from({ length: 1_200 }, (_, count) =>
      space?.enqueue({ name: `${count}`, mode: 'NL' }),
    )
    await Promise.all(locks.map((lock) => lock?.completion))
    await second?.lockspace('many').acquire('elsewhere')
    const all = await first?.locks()
    const many = all?.filter(({ resource }) => resource.space === 'many') ?? []
    expect([many.length, new Set(many.map(({ lock }) => lock)).size]).toEqual([1_200, 1_200])
    expect(new Set(all?.map(({ master }) => master))).toEqual(new Set(['n1']))
    expect((await second?.locks())?.map(({ resource }) => resource.name)).toContain('elsewhere')
  })

  test('of one node have no filter, and those for a status nothing of the kind', async () => {
    const [first] = clusters
    const filter = { resource: { space: 'q', name: 'a' } }
    const plain = first?.locks({ scope: 'node', filter })[Symbol.asyncIterator]().next()
    await expect(plain).rejects.toMatchObject({ code: 'call-refused' })
    await expect(plain).rejects.toThrow('say `scope` cluster')
  })

  test('find what sessions left behind, and a purge frees it on every node', async () => {
    for (const node of nodes) {
      const dying = await node.connect()
      await dying.lockspace('left').acquire(`at ${node.address}`, { persistent: true })
      await dying.close()
    }
    const orphans = async (): Promise<number> =>
      (await find(clusters[1])).filter(({ orphan }) => orphan === true).length
    await expect.poll(orphans).toBe(3)
    expect(await clusters[2]?.purge()).toBe(3)
    await expect.poll(orphans).toBe(0)
  })
})
