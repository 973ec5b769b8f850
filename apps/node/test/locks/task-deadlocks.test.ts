// @module-tag extended
/** Deadlocks of nested calls, across nodes that are processes of their own. */
import { tracingChannel } from 'node:diagnostics_channel'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { type Cluster, createClient, LockDeadlockError } from '@holdfast/client'
import { sqlite } from '@holdfast/store-sqlite'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { embed } from '../../src/index.ts'
import { connectTo, namesOf, nextRound, nodeOf, pairs, token } from '../support/busy-programs.ts'
import { folderOfTest } from '../support/folder.ts'
import { type NodeProcess, startNodeProcess } from '../support/node-process.ts'

const ON = { detectDeadlocks: true }
const common = {
  listen: { port: 0 },
  clientToken: token,
  peerToken: 'a-token-for-the-nodes',
  quickStart: true,
}
const nodes: NodeProcess[] = []
afterAll(() => Promise.all(nodes.map((node) => node[Symbol.asyncDispose]())))
for (const name of ['n1', 'n2', 'n3']) {
  const peers = nodes.map(({ address }, at) => ({ node: `n${at + 1}`, address }))
  nodes.push(await startNodeProcess({ node: { ...common, name, peers, join: peers.length > 0 } }))
}

/** Each program holds its name, and then wants the next one's. Resolves with the errors. */
async function cross(programs: Cluster[], names = namesOf(`r${nextRound()}`, programs.length)) {
  const holding = programs.map(() => Promise.withResolvers<void>())
  const calls = programs.map((program, at) =>
    program.lockspace('s').request(names[at], async () => {
      holding[at].resolve()
      await Promise.all(holding.map(({ promise }) => promise))
      await program.lockspace('s').request(names[(at + 1) % names.length], () => delay(1))
    }),
  )
  return (await Promise.allSettled(calls)).flatMap((end) => end.reason ?? [])
}

const ONE_VICTIM = [expect.any(LockDeadlockError)]

test('a cycle over three nodes has one victim, also with a thread and with traces', {
  tags: 'slow',
}, async () => {
  const [channel, handlers] = [tracingChannel('holdfast:acquire'), { start: () => undefined }]
  channel.subscribe(handlers)
  onTestFinished(() => void channel.unsubscribe(handlers))
  const options = [{}, {}, { ...ON, mayBlockMs: 60_000 }]
  const programs = await Promise.all(
    nodes.map(({ address }, at) => connectTo(address, options[at])),
  )
  expect(await cross(programs)).toEqual(ONE_VICTIM)
})

test('a task may hold on one link, and wait on another', async () => {
  const busy = await connectTo(nodes[0].address, ON)
  const warm = () => pairs(busy, namesOf(`warm-${nextRound()}`))
  await expect.poll(warm).toEqual(['n1', 'n2', 'n3'])
  const nameAt: Record<string, string> = {}
  for (const name of namesOf('link')) nameAt[await busy.lockspace('s').request(name, nodeOf)] = name
  const [error, ...others] = await cross([busy, busy], [nameAt.n2, nameAt.n3])
  expect([new Set(error.cycle.match(/task n\d/g)).size, others]).toEqual([2, []])
})

test('the largest reports fit into their messages', async () => {
  const [program, operator] = [
    await connectTo(nodes[1].address, ON),
    await connectTo(nodes[0].address),
  ]
  const space = program.lockspace('large').as('deep')
  const hot = await operator.lockspace('large').acquire('hot')
  const nest = (depth: number): Promise<unknown> =>
    depth === 70
      ? Promise.all(namesOf('', 150).map(() => program.lockspace('large').request('hot', String)))
      : space.request(`level-${depth}`, () => nest(depth + 1))
  const nested = nest(0)
  const reported = async () => {
    const locks = await Array.fromAsync(operator.locks({ scope: 'cluster' }))
    return locks.filter(({ taskHolds }) => taskHolds?.length === 64).length
  }
  await expect.poll(reported).toBe(150)
  expect(await cross([program, operator])).toEqual(ONE_VICTIM)
  await hot.unlock()
  await nested
})

test('embed takes the option', async () => {
  const store = sqlite(join(await folderOfTest(), 'holdfast.db'))
  await using cluster = await embed({ ...common, ...ON, store })
  expect(await cross([cluster, cluster])).toEqual(ONE_VICTIM)
})

test('a cycle may span locks from before and after a drain of an embedded node', async () => {
  const store = sqlite(join(await folderOfTest(), 'holdfast.db'))
  await using cluster = await embed({ ...common, ...ON, store })
  await using operator = await embed({ ...common, store })
  await operator.ready()
  const [space, both] = [cluster.lockspace('s'), Promise.withResolvers<void>()]
  const nest = (outer: string, inner: string, onHeld: (home: unknown) => void) =>
    space.request(outer, async ({ handle }) => {
      onHeld(handle.home)
      await both.promise
      await space.request(inner, { timeoutMs: 20_000 }, () => undefined)
    })
  const [old, next] = [Promise.withResolvers(), Promise.withResolvers()]
  const first = nest('a', 'b', old.resolve)
  await old.promise
  const { node } = cluster
  const leaving = new Promise((resolve) => cluster.onLeaving(resolve))
  await Promise.all([operator.order(`drain ${node}`), leaving])
  await operator.order(`resume ${node}`)
  const second = nest('b', 'a', next.resolve)
  expect((await next.promise) === (await old.promise)).toBe(true)
  both.resolve()
  const ends = await Promise.allSettled([first, second])
  expect(ends.flatMap((end) => end.reason ?? [])).toEqual(ONE_VICTIM)
})

test('any node lists what a task holds, also after its session has moved', async () => {
  const [program, operator] = [await connectTo(nodes[2].address), await connectTo(nodes[0].address)]
  void cross([program], ['own'])
  const waitingAt = async () => {
    const filter = { resource: { space: 's', name: 'own' } }
    const [held, waiting] = await Array.fromAsync(operator.locks({ filter }))
    expect(waiting.taskHolds).toEqual([held.lock])
    return waiting.node
  }
  await expect.poll(waitingAt).toBe('n3')
  await nodes[2].leave()
  await expect.poll(waitingAt).toMatch(/n[12]/)
})

test('createClient takes the option', async () => {
  await using one = createClient(nodes[0].address, { token, ...ON })
  await using other = createClient(nodes[1].address, { token, ...ON })
  expect(await cross([one, other])).toEqual(ONE_VICTIM)
})
