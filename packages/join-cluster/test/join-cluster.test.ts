import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { setTimeout as delay } from 'node:timers/promises'
import { joinCluster } from '@holdfast/join-cluster'
import { sqlite } from '@holdfast/store-sqlite'
import { createMemoryNetwork } from '@holdfast/transport/memory'
import getPort from 'get-port'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { shareWork } from '../examples/shards.ts'

const folder = mkdtempSync(join(tmpdir(), 'holdfast-join-'))
afterAll(() => rmSync(folder, { recursive: true }))

/** How the hash splits 64 shards among `worker-0`, `worker-1` and `worker-2`. */
const SPLIT = [18, 25, 21]

/** Workers, and the worker that each shard was with last. */
function crew() {
  const owners = new Map<number, string>()
  const moves: string[] = []
  const shardsOf = (name: string) =>
    [...owners.keys()].filter((shard) => owners.get(shard) === name)
  const start = async (options) => {
    const member = await shareWork({ quickStart: true, ...options }, (shard) => {
      if (owners.get(shard) !== member.name) moves.push(`${owners.get(shard)}>${member.name}`)
      owners.set(shard, member.name)
    })
    onTestFinished(() => member.close())
    return member
  }
  return { moves, shardsOf, start }
}

test('survivors go on with their own shards, and take those of a dead member when it has stopped', async () => {
  const { moves, shardsOf, start } = crew()
  const store = sqlite(join(folder, 'shards.db'))
  const names = ['worker-0', 'worker-1', 'worker-2']
  const members = await Promise.all(names.map((name) => start({ store, name })))
  await expect.poll(() => names.map((name) => shardsOf(name).length)).toEqual(SPLIT)
  moves.length = 0
  await members[2].close()
  await expect.poll(() => shardsOf('worker-2')).toEqual([])
  expect([...new Set(moves)].sort()).toEqual(['worker-2>worker-0', 'worker-2>worker-1'])
  await members[1].leave()
  await expect.poll(() => shardsOf('worker-0')).toHaveLength(64)
  expect(await members[1].stopped).toMatchObject({ why: 'left' })
})

test('a member may continue in a view that waits for a dead one, and the last view is empty', async () => {
  const store = sqlite(join(folder, 'views.db'))
  const seen: string[] = []
  const eras: number[] = []
  await using first = await joinCluster({
    store,
    quickStart: true,
    onView({ members, isActive, era }) {
      seen.push(`${members.length} ${isActive ? 'active' : 'waits'} ${first.mayContinue()}`)
      eras.push(era)
    },
  })
  await expect.poll(() => seen).toContain('1 active true')
  await using second = await joinCluster({ store, onView: () => undefined })
  await expect.poll(() => second.mayContinue() && seen.at(-1)).toBe('2 active true')
  await second.close()
  await expect.poll(() => seen.slice(-2)).toEqual(['1 waits true', '1 active true'])
  expect(eras).toEqual(eras.toSorted((a, b) => a - b))
  await first.leave()
  expect([seen.at(-1), first.mayContinue()]).toEqual(['0 waits true', false])
})

test('voters share the work without a store', async () => {
  const { shardsOf, start } = crew()
  const ports = [await getPort(), await getPort(), await getPort()]
  const peers = ports.map((port, at) => ({
    node: `worker-${at}`,
    address: `ws://127.0.0.1:${port}`,
  }))
  const members = await Promise.all(
    peers.map(({ node: name }, at) =>
      start({
        name,
        peers,
        listen: { port: ports[at] },
        peerToken: 'the-token-of-this-test',
        dataDir: join(folder, name),
      }),
    ),
  )
  await expect.poll(() => peers.map(({ node }) => shardsOf(node).length)).toEqual(SPLIT)
  await members[0].leave()
  await expect.poll(() => shardsOf('worker-0')).toEqual([])
})

test('each view has the data of its members, also after an eviction', async () => {
  const network = createMemoryNetwork()
  const store = sqlite(join(folder, 'data.db'))
  const incarnations: string[] = []
  const transport = (identity) => {
    incarnations.push(identity.node)
    return network.transport(identity)
  }
  const seen = { ann: [], bob: [] }
  const start = (name, data) =>
    joinCluster({
      ...{ store, transport, name, data, quickStart: true, timing: 'fast' },
      onView: (view) => seen[name].push(view),
    })
  const dataOf = (view) => view?.members.map(({ data }) => data)
  await using ann = await start('ann', { isReady: false })
  await expect.poll(() => dataOf(seen.ann[0])).toEqual([{ isReady: false }])
  ann.setData({ isReady: true })
  await expect.poll(() => dataOf(seen.ann.at(-1))).toEqual([{ isReady: true }])
  await using bob = await start('bob', 'b'.repeat(510))
  await expect.poll(() => dataOf(seen.bob[0])).toEqual([{ isReady: true }, 'b'.repeat(510)])
  const owners = [1, 2, 3, 4, 5].map((key) => seen.bob[0].ownerOf(key, ({ data }) => data.isReady))
  expect(new Set(owners)).toEqual(new Set(['ann']))
  expect(() => bob.setData('b'.repeat(511))).toThrow(RangeError)

  network.setRule(() => [])
  ann.setData(1)
  bob.setData(2)
  await expect.poll(() => incarnations.length).toBeGreaterThan(2)
  network.setRule(() => [0])
  for (const views of Object.values(seen))
    await expect.poll(() => dataOf(views.at(-1))).toEqual([1, 2])
})

test.for([
  [5_000, ['flushed true', 'taken over']],
  [300, ['taken over', 'flushed false']],
])('the others wait for the handler of a leaver, within %i ms', async ([withinMs, expected]) => {
  const store = sqlite(join(folder, `leave-${withinMs}.db`))
  const steps: string[] = []
  let size = 0
  await using _stayer = await joinCluster({
    ...{ store, quickStart: true },
    onView({ members, isActive }) {
      if (isActive && members.length < size) steps.push('taken over')
      if (isActive) size = members.length
    },
  })
  const leaver = await joinCluster({
    ...{ store, quickStart: true },
    async onView({ members }) {
      if (members.length > 0) return
      // Beyond the limit, the handler ends only after the takeover.
      await (withinMs > 1_000 ? delay(1_000) : expect.poll(() => steps).toHaveLength(1))
      steps.push(`flushed ${leaver.mayContinue()}`)
    },
  })
  await expect.poll(() => size === 2 && leaver.mayContinue()).toBe(true)
  await expect(leaver.leave({ withinMs: -1 })).rejects.toThrow(TypeError)
  await leaver.leave({ withinMs })
  await expect.poll(() => steps).toEqual(expected)
})

test('a voter without peers and with an empty directory starts no cluster', async () => {
  const views = []
  await using member = await joinCluster({
    ...{ name: 'first', peers: [], listen: { port: 0 }, peerToken: 'the-token-of-this-test' },
    ...{ dataDir: join(folder, 'replaced'), onView: (view) => views.push(view) },
  })
  // Longer than the bootstrap wait.
  await new Promise((resolve) => setTimeout(resolve, 13_000))
  expect([views, member.mayContinue()]).toEqual([[], false])
})

test.each([
  [{}, 'either store or peers'],
  [{ peers: [] }, 'name is missing; peerToken is missing; listen.port is missing'],
  [
    { peers: [], name: 'a', listen: { port: 0 }, peerToken: 'the-token-of-this-test' },
    /^dataDir is missing/,
  ],
  [{ store: 'postgres://ann:secret@db' }, /^(?!.*secret).*a store such as/],
  [{ store: sqlite('unused'), exclusiveName: true }, 'name is missing'],
  [{ store: sqlite('unused'), outageMs: 5 }, 'outageMs'],
  [{ store: sqlite('unused'), data: 'é'.repeat(256) }, '514 bytes as JSON are more than 512'],
  [{ store: sqlite('unused'), data: () => 1 }, 'a value that JSON can hold'],
  [{ store: sqlite('unused'), transport: 'x', listen: {} }, 'listen: leave it out'],
  [{ store: sqlite('unused'), onview: 1 }, 'onView'],
])('wrong options get a sentence: %#', async (options, sentence) => {
  await expect(joinCluster({ onView: () => undefined, ...options })).rejects.toThrow(sentence)
})

test('a member replaces the bound on clock drift that 0.2.0 has left in the record', async () => {
  const file = join(folder, 'legacy.db')
  const start = () =>
    joinCluster({ store: sqlite(file), quickStart: true, onView: () => undefined })
  const first = await start()
  await expect.poll(() => first.mayContinue()).toBe(true)
  await first.leave()
  using database = new DatabaseSync(file, { timeout: 60_000 })
  const read = database.prepare(
    "SELECT record ->> '$.view.timing.rho' AS rho FROM holdfast WHERE cluster = 'members.holdfast'",
  )
  database.exec("UPDATE holdfast SET record = json_set(record, '$.view.timing.rho', 0.01)")
  expect(read.get()).toEqual({ rho: 0.01 })
  await using _second = await start()
  await expect.poll(() => read.get()).toEqual({ rho: 0.05 })
})
