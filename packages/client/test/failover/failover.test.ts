/** What a program sees when its session moves, or cannot. Each test gives the client its own `openPort`. */
import { describe, expect, test } from 'vitest'
import { createCluster } from '../../src/cluster/cluster.ts'
import { createPortOpener } from '../../src/connection/dial.ts'
import { openRawSession } from '../../src/session/raw-session.ts'
import { webLocks } from '../../src/web-locks/index.ts'
import { createFakeNode } from '../support/fake-node.ts'
import { SeveralNodes, until } from '../support/several-nodes.ts'

async function start(next = ['n1', 'n2', 'n3'], settings = {}, options = {}) {
  const nodes = Object.assign(new SeveralNodes(next), { outliveMs: 60_000, ...settings })
  const cluster = await nodes.connect(options)
  const ends: unknown[] = []
  cluster.onClosed((end) => ends.push(end))
  const space = cluster.lockspace('s')
  return { nodes, cluster, space, ends, [Symbol.asyncDispose]: () => cluster.close() }
}

const troubles = {
  'the connection breaks': (nodes) => nodes.breakOff(nodes.line(0)),
  'the node leaves': (nodes) => nodes.leave('n1'),
  'one frame has the leave and the stop of the node': (nodes) =>
    nodes.line(0).client.onEvents([
      { kind: 'leaving', forMs: 5_000 },
      { kind: 'closed', reason: 'node-stopped' },
    ]),
  'the next node fails during the move, too': async (nodes) => {
    nodes.stalls = ({ node }, { kind }) => node === 'n2' && kind === 'resumed'
    nodes.breakOff(nodes.line(0))
    await until(() => nodes.stalled.length > 0)
    nodes.breakOff(nodes.line(1))
  },
}

test.each(Object.entries(troubles))('locks, values and places stay when %s', async (_, trouble) => {
  await using play = await start()
  const { nodes, cluster, space, ends } = play
  const parent = await space.acquire('a', { useValue: true })
  await parent.convert('PW', { value: Uint8Array.of(7) })
  const child = await space.acquire('b', { parent, range: { start: 1, end: 5 } })
  const order: string[] = []
  const waiters = ['first', 'second'].map((who) => space.request('a', () => order.push(who)))
  await until(() => nodes.lockCount === 4)
  const { token } = child
  await trouble(nodes)
  await until(() => nodes.moves === 1)
  expect([parent.held, child.held, child.token, order]).toEqual([true, true, token, []])
  await parent.convert('EX')
  expect(parent.value).toMatchObject({ valid: true, bytes: Uint8Array.of(7) })
  await parent.unlock({ subtree: true })
  await Promise.all(waiters)
  expect([order, ends, cluster.node === 'n1']).toEqual([['first', 'second'], [], false])
})

test('a session returns to its own node when its connection is half-open and the others refuse it', async () => {
  const nodes = Object.assign(new SeveralNodes([]), { outliveMs: 60_000 })
  const openPort = createPortOpener(['ws://n1', 'ws://n2', 'ws://n3'], {}, async ([address]) => {
    nodes.next = [new URL(address).host]
    return { port: { ...(await nodes.openPort(undefined)), address }, at: 0 }
  })
  await using cluster = await nodes.connect({ openPort })
  const lock = await cluster.lockspace('s').acquire('a')
  nodes.leaving.add('n2').add('n3')
  nodes.stalls = (line) => line === nodes.line(0)
  await until(() => nodes.stalled.length > 0)
  nodes.skipped += nodes.authorityMs / 2
  await until(() => nodes.moves === 1 || nodes.lines.length > 12)
  expect([nodes.moves, cluster.node, lock.held]).toEqual([1, 'n1', true])
})

test('a web lock stays, and a callback hears of a waiter at the next node', async () => {
  await using play = await start()
  const { nodes, cluster, space } = play
  const lock = await space.acquire('a')
  lock.onBlocking(() => lock.unlock())
  await webLocks(cluster).request('w', async ({ signal }) => {
    nodes.breakOff(nodes.line(0))
    await space.acquire('a')
    expect([signal.aborted, nodes.moves]).toEqual([false, 1])
  })
})

test('an unlock whose answer was lost ends well, and its value stays', async () => {
  await using play = await start()
  const { nodes, space } = play
  const manager = await space.acquire('a', { mode: 'NL', useValue: true })
  const lock = await space.acquire('a', { useValue: true })
  nodes.stalls = ({ node }, { kind }) => node === 'n1' && kind === 'completion'
  const unlocking = lock.unlock({ value: Uint8Array.of(7) })
  await until(() => nodes.stalled.length > 0)
  nodes.breakOff(nodes.line(0))
  await unlocking
  await manager.convert('PR')
  expect(manager.value).toMatchObject({ valid: true, bytes: Uint8Array.of(7) })
})

test('the program hears each step of a recovery once, although both nodes tell it', async () => {
  await using play = await start()
  const { nodes, cluster } = play
  const phases: string[] = []
  await cluster.openLockspace('t', { onRecovery: ({ phase }) => phases.push(phase) })
  const step = { kind: 'recovery', space: 't', epoch: 9, members: [1], lost: [] } as const
  nodes.line(0).client.onEvents([{ ...step, phase: 'stopped' }])
  nodes.breakOff(nodes.line(0))
  await until(() => nodes.moves === 1)
  nodes.line(1).client.onEvents(['stopped', 'resumed'].map((phase) => ({ ...step, phase })))
  expect(phases).toEqual(['stopped', 'resumed'])
})

test('a persistent lock leaves no orphan when the program releases it and closes the cluster', async () => {
  const { nodes, cluster, space } = await start()
  ;(await space.acquire('a', { persistent: true })).release()
  await cluster.close()
  await until(() => nodes.open.length === 0)
  expect(nodes.lockCount).toBe(0)
})

describe('one address for many nodes', () => {
  test('the program connects past a node that leaves, and one without a majority', async () => {
    const settings = { leaving: new Set(['n1']), withoutAuthority: new Set(['n2']) }
    await using play = await start(['n1', 'n2', 'n3'], settings, { portsMax: 1 })
    await play.space.acquire('a')
    expect(play.cluster.node).toBe('n3')
  })

  test('the session moves past these, and past a node that hangs', async () => {
    const next = ['n1', 'n1', 'n2', 'n3', 'n4']
    const settings = { withoutAuthority: new Set(['n2']), mute: new Set(['n3']) }
    await using play = await start(next, settings, { portsMax: 1, limits: { openMs: 500 } })
    const lock = await play.space.acquire('a')
    play.nodes.leave('n1')
    await until(() => play.nodes.moves === 1)
    expect([lock.held, play.cluster.node]).toEqual([true, 'n4'])
  })
})

test.each([
  ['the node has version 1', { version: 1 }, {}],
  ['the program does not reconnect', {}, { reconnect: false }],
])('locks end with the connection when %s', async (_, settings, options) => {
  await using play = await start(undefined, settings, options)
  const { signal } = await play.space.acquire('a')
  play.nodes.breakOff(play.nodes.line(0))
  expect(signal.reason).toMatchObject({ reason: 'connection-lost' })
})

test('a raw session tells the node that it will not move, and ends with its connection', async () => {
  const nodes = Object.assign(new SeveralNodes(['n1']), { outliveMs: 60_000 })
  const heard: string[] = []
  const session = await openRawSession({
    openPort: (signal) => nodes.openPort(signal),
    onEvent: ({ kind }) => heard.push(kind),
    onEnd: ({ reason }) => heard.push(reason),
  })
  const terms = { mode: 'EX', noQueue: false, useValue: false, notify: false } as const
  session.send({ kind: 'request', lock: 1, resource: { space: 's', name: 'a' }, ...terms })
  await until(() => heard.length > 0)
  nodes.breakOff(nodes.line(0))
  expect([heard, nodes.line(0).route]).toEqual([
    ['completion', 'lost', 'connection-lost'],
    undefined,
  ])
})

test('the signals have aborted before the node hears `close`', async () => {
  const node = createFakeNode()
  const steps: string[] = []
  const cluster = await createCluster({
    clock: { now: () => 0, jumps: () => 0 },
    openPort: async () => ({ ...(await node.openPort()), close: () => steps.push('hang-up') }),
  })
  const [lock] = await Promise.all([cluster.lockspace('s').acquire('a'), node.grantNext()])
  lock.signal.addEventListener('abort', () => steps.push('abort'))
  await cluster.close()
  expect([steps, (await node.next('close')).kind]).toEqual([['abort', 'hang-up'], 'close'])
})

test('no connection is left when the program closes the cluster during a move', async () => {
  const { nodes, cluster, space } = await start()
  await space.acquire('a')
  nodes.stalls = (_, { kind }) => kind === 'attached'
  nodes.leave('n1')
  await until(() => nodes.stalled.length > 0)
  await cluster.close()
  await until(() => nodes.open.length === 0)
  expect(nodes.lockCount).toBe(0)
})
