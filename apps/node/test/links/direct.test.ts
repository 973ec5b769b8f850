// @module-tag extended
/** A busy program sends its calls straight to the masters, and nobody notices anything but the speed. */
import { once } from 'node:events'
import { connect as connectTcp, createServer } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import type { Cluster } from '@holdfast/client'
import { webLocks } from '@holdfast/client/web-locks'
import { ByteReader } from '@holdfast/transport/internal'
import { expect, onTestFinished, test, vi } from 'vitest'
import { createNode } from '../../src/index.ts'
import { PeerLinks } from '../../src/machine/peers/peer-links.ts'
import {
  addNode,
  allOf,
  connectTo,
  holdAll,
  namesOf,
  nextRound,
  nodeOf,
  nodes,
  pairs,
  token,
  useNodes,
  warm,
} from '../support/busy-programs.ts'
import { patient } from '../support/memory-nodes.ts'

useNodes()

/** Returns the kinds of the messages about locks that nodes send each other from now on. */
function watchMessages(): () => string[] {
  const { mock } = vi.spyOn(PeerLinks.prototype, 'push')
  const from = mock.calls.length
  const isOfWork = (message) => !/^node-|warm-/.test(`${message.kind} ${message.key}`)
  return () => mock.calls.slice(from).flatMap(([, one]) => (isOfWork(one) ? [one.kind] : []))
}

/** Holds the names for a moment. A compact lock takes one row in the tables of all nodes, and any other lock more. */
async function rowsFor(cluster: Cluster, names: readonly string[], options = {}): Promise<number> {
  const rows = () => nodes.reduce((sum, node) => sum + node.rowCount(), 0)
  const before = rows()
  const space = cluster.lockspace('s')
  const locks = await Promise.all(names.map((name) => space.acquire(name, options)))
  const more = rows() - before
  await Promise.all(locks.map((lock) => lock.unlock()))
  return more
}

test('a pair causes no message between nodes: on new names, known ones, and those that others used', {
  tags: 'slow',
}, async () => {
  const cluster = await warm()
  const known = namesOf('known')
  const first = watchMessages()
  await pairs(cluster, [...known, ...known])
  expect(first()).toEqual([])
  await pairs(await connectTo(1, { direct: false }), known)
  expect(first()).not.toEqual([])
  const later = watchMessages()
  await pairs(cluster, known)
  expect([later(), await rowsFor(cluster, known)]).toEqual([[], 0])
})

test('a name that another node mastered first comes to its directory node', async () => {
  const [cluster, names] = [await warm(), namesOf('theirs')]
  await pairs(await connectTo(1, { direct: false }), names)
  const messagesOfRound = async () => {
    const messages = watchMessages()
    await pairs(cluster, names)
    return messages()
  }
  for (let round = 0; round < 4; round += 1) await messagesOfRound()
  expect(await messagesOfRound()).toEqual([])
})

test.each([
  { timeoutMs: 60_000 },
  { label: 'für Müller' },
  { signal: new AbortController().signal },
  { mode: 'PR' },
])('a call with %o that is granted at once is a compact lock', async (options) => {
  const cluster = await warm()
  expect(await rowsFor(cluster, namesOf('compact'), options)).toBeLessThanOrEqual(30)
  expect(await rowsFor(cluster, namesOf('full'), { useValue: true })).toBeGreaterThan(60)
  await using embedded = await nodes[0].connect()
  await pairs(embedded, ['own', 'own'])
  expect(await rowsFor(embedded, ['own'], options)).toBeLessThanOrEqual(0)
})

test.each([
  [{ timeoutMs: 60_000 }, 0],
  [{ label: 'für Müller' }, 0],
  [{ signal: AbortSignal.any([]) }, 0],
  [{ priority: 7 }, 30],
])('of 30 calls with %o, %i name their fields on the wire', async (options, count) => {
  const cluster = await warm()
  const frames: string[] = []
  const { open } = ByteReader.prototype
  vi.spyOn(ByteReader.prototype, 'open').mockImplementation(function (frame, ...rest) {
    frames.push(Buffer.from(frame).toString('latin1'))
    open.call(this, frame, ...rest)
  })
  await pairs(cluster, namesOf('fixed'), options)
  const requests = frames.filter((frame) => frame.includes('fixed-'))
  const named = requests.filter((frame) => frame.includes('resource'))
  expect([requests.length, named.length]).toEqual([30, count])
})

test('a call with a time limit keeps its signal when the program uses the options again', async () => {
  const cluster = await connectTo(0)
  await holdAll(cluster, ['taken'])
  const [own, next] = [new AbortController(), new AbortController()]
  const options = { timeoutMs: 5_000, signal: own.signal }
  const waiting = cluster.lockspace('s').acquire('taken', options)
  options.signal = next.signal
  await delay(150)
  own.abort('given up')
  await expect(waiting).rejects.toBe('given up')
})

test('a wrong name with a time limit only rejects, also behind very many requests', async () => {
  const cluster = await connectTo(0, { direct: false })
  const many = holdAll(cluster, namesOf('many', 20_000))
  const wrong = cluster.lockspace('s').acquire(42, { timeoutMs: 60_000 })
  await expect(wrong).rejects.toThrow(TypeError)
  await many
})

test('a hand-off causes no message between nodes, wherever the programs connected and the name began', async () => {
  const clusters = await Promise.all([0, 1, 2].map(warm))
  const names = namesOf('hot')
  await pairs(await connectTo(0, { direct: false }), names)
  const locks = await holdAll(clusters[0], names)
  const { name } = locks.find((lock) => nodeOf(lock) !== 'n1')
  let [turns, isOver] = [0, false]
  const turn = () => {
    turns += 1
  }
  const work = [...clusters, ...clusters].map(async (cluster) => {
    while (!isOver) await cluster.lockspace('s').request(name, turn)
  })
  await Promise.all(locks.map((lock) => lock.unlock()))
  const messagesOfTurns = async () => {
    const [messages, until] = [watchMessages(), turns + 200]
    await expect.poll(() => turns).toBeGreaterThan(until)
    return messages()
  }
  await expect.poll(messagesOfTurns, { timeout: 60_000 }).toEqual([])
  isOver = true
  await Promise.all(work)
})

test('two waits for a name lead a quiet program to its master', async () => {
  const rival = await warm()
  let held = (await holdAll(rival, namesOf('wanted'))).find((lock) => nodeOf(lock) === 'n3')
  const space = (await connectTo(0)).lockspace('s')
  const { links } = (await space.acquire('own')).handle.home.machine.failover
  const used: string[] = []
  for (let wait = 1; wait <= 4; wait += 1) {
    const waiting = space.acquire(held.name)
    await new Promise((resolve) => held.onBlocking(resolve))
    if (wait === 3) await expect.poll(() => links.recorded[0]?.isServing).toBe(true)
    await held.unlock()
    used.push(nodeOf(await waiting))
    await (await waiting).unlock()
    held = await rival.lockspace('s').acquire(held.name)
  }
  expect(used).toEqual(['n1', 'n1', 'n1', 'n3'])
})

test('a quiet program, one with direct: false, and one behind a proxy keep one connection', async () => {
  const port = Number(new URL(nodes[0].address).port)
  const proxy = createServer((near) => {
    const far = connectTcp(port, '127.0.0.1')
    for (const socket of [near, far]) socket.on('error', () => undefined)
    near.pipe(far).pipe(near)
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void proxy.close())
  const proxied = await connectTo(`ws://127.0.0.1:${proxy.address().port}`)
  expect(await pairs(await connectTo(0), namesOf('quiet', 60))).toEqual(['n1'])
  expect(await pairs(await connectTo(0, { direct: false }), namesOf('off', 500))).toEqual(['n1'])
  expect(await pairs(proxied, namesOf('proxied', 500))).toEqual(['n1'])
})

test('locks of an owner, persistent ones and those of an open lockspace stay at the home', async () => {
  const cluster = await warm()
  expect(await pairs(cluster, namesOf('a'), { owner: 'me' })).toEqual(['n1'])
  expect(await pairs(cluster, namesOf('b'), { persistent: true })).toEqual(['n1'])
  const earlier = await holdAll(cluster, namesOf('c'))
  const space = await cluster.openLockspace('s')
  expect(await pairs(cluster, namesOf('d'))).toEqual(['n1'])
  expect(new Set(earlier.map(nodeOf))).toEqual(new Set(['n1']))
  await expect(space.leave()).rejects.toThrow('in this lockspace')
  await space.leave({ force: 'discard' })
  expect(earlier.filter(({ held }) => held)).toEqual([])
})

test('calls on one name keep their order over the connections', { tags: 'slow' }, async () => {
  const space = (await warm()).lockspace('s')
  for (const name of namesOf('order')) {
    const relayed = space.enqueue({ name, mode: 'EX', alone: true })
    expect(await space.tryAcquire(name)).toBe(undefined)
    void relayed.unlock()
    const direct = await space.tryAcquire(name)
    const refused = space.enqueue({ name, mode: 'EX', alone: true, noQueue: true })
    direct.release()
    expect((await refused.completion).outcome).toBe('denied')
    const writer = await space.acquire(name, { owner: 'me' })
    await writer.convert('NL')
    expect(await space.tryAcquire(name)).toMatchObject({ held: true })
  }
})

test('operators see one program with one id, and all its locks', async () => {
  const [cluster, operator] = [await warm(), await connectTo(1, { name: 'operator' })]
  await holdAll(cluster, namesOf('seen'))
  const sessions = (await allOf(operator.sessions())).filter(
    ({ program }) => program.name === 'busy',
  )
  expect(sessions).toMatchObject([{ node: 'n1', held: 30, waiting: 0 }])
  const [{ id, session }] = sessions
  const locks = await allOf(operator.locks({ filter: { session: `n1/${session}` } }))
  expect(locks.map(({ sessionId }) => sessionId)).toEqual(Array(30).fill(id))
})

test.each(['its id', 'its home', 'a link'])(
  'an operator revokes one lock, and then the program by %s',
  async (how) => {
    const [cluster, operator] = [await warm(), await connectTo(1, { name: 'operator' })]
    const ends: string[] = []
    cluster.onClosed(({ reason }) => ends.push(reason))
    const locks = await holdAll(cluster, namesOf('taken'))
    // A revoked lock is freed when the work under it has ended.
    for (const lock of locks) lock.signal.addEventListener('abort', () => lock.release())
    const far = locks.find((lock) => nodeOf(lock) === 'n3')
    const link = far.handle.session
    const { id, session } = (await allOf(operator.sessions())).find(({ node }) => node === 'n1')
    await operator.revoke(`${id}#${far.handle.number}`)
    await expect.poll(() => locks.filter(({ held }) => !held)).toEqual([far])
    await operator.lockspace('s').request(far.name, String)
    const targets = { 'its id': id, 'a link': link }
    await operator.revoke(targets[how] ?? `n1/${session}`)
    await holdAll(operator, namesOf('taken'))
    expect([locks.filter(({ held }) => held), ends]).toEqual([[], ['revoked']])
  },
)

test('a node joins and another is drained: the locks stay, and the program follows', {
  tags: 'slow',
}, async () => {
  const cluster = await warm()
  const locks = await holdAll(cluster, namesOf('kept'))
  const round = () => pairs(cluster, namesOf(`new-${nextRound()}`))
  await addNode('n4')
  await expect.poll(round).toEqual(['n1', 'n2', 'n3', 'n4'])
  await cluster.order('drain n3')
  await expect.poll(round).toEqual(['n1', 'n2', 'n4'])
  await expect.poll(() => locks.map(nodeOf)).not.toContain('n3')
  expect(locks.filter(({ held }) => !held)).toEqual([])
  const rival = await connectTo(0)
  await cluster.close()
  await holdAll(rival, namesOf('kept'))
})

test('the locks of a link are listed with all others of the program', async () => {
  const cluster = await warm()
  const { handle } = (await holdAll(cluster, namesOf('all'))).find((lock) => nodeOf(lock) === 'n3')
  expect(await allOf(cluster.locks({ filter: { session: handle.session } }))).toHaveLength(30)
})

test('web locks name the session that operators see', async () => {
  const cluster = await warm()
  const [{ node, session }] = (await allOf(cluster.sessions())).filter(({ branches }) => branches)
  for (const space of namesOf('web', 8)) {
    const locks = webLocks(cluster, space)
    const { held } = await locks.request('a', () => locks.query())
    expect(held).toMatchObject([{ clientId: `${node}/${session}` }])
  }
})

test('a node of another cluster at the address of a dead member gets no link', async () => {
  const cluster = await warm()
  const port = Number(new URL(nodes[2].address).port)
  await nodes[2].close()
  const other = { ...patient, clientToken: token, peerToken: 'a-token-of-others', quickStart: true }
  const founder = await createNode({ ...other, name: 'm1', listen: { port: 0 } })
  const peers = [{ node: 'm1', address: founder.address }]
  nodes.push(
    founder,
    await createNode({ ...other, name: 'n3', listen: { port }, peers, join: true }),
  )
  await (await connectTo(4)).ready()
  // The own cluster still waits for its dead member, and cannot grant its names.
  const used = new Set<string>()
  for (const name of namesOf('far', 400)) {
    const asking = cluster.lockspace('s').acquire(name)
    asking.then((lock) => used.add(nodeOf(lock))).catch(() => undefined)
    await delay(10)
  }
  expect([...used].sort()).toEqual(['n1', 'n2'])
})
