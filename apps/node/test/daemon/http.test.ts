// @module-tag extended
import { once } from 'node:events'
import { createServer } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import getPort from 'get-port'
import { expect, test, vi } from 'vitest'
import { createNode, type Node, type NodeOptions } from '../../src/index.ts'
import { deadEnd } from '../support/dead-end.ts'

const start = (options: Partial<NodeOptions>): Promise<Node> =>
  createNode({ name: 'n1', listen: { port: 0 }, http: {}, quickStart: true, ...options })

/** The options of two nodes that are each other's peers. */
async function pair(): Promise<Partial<NodeOptions>[]> {
  const ports = [await getPort(), await getPort()]
  return ports.map((port, at) => ({
    name: `n${at + 1}`,
    listen: { port },
    http: { port: 0 },
    peers: [{ node: `n${2 - at}`, address: `ws://127.0.0.1:${ports[1 - at]}` }],
    peerToken: 'a-token-for-the-nodes',
  }))
}

async function ask(node: Node, path: string) {
  const response = await fetch(`${node.httpAddress}${path}`)
  return { status: response.status, text: await response.text() }
}

test('a node that serves is alive and ready, and tells its metrics', { tags: 'slow' }, async () => {
  await using node = await start({})
  await using cluster = await node.connect()
  await expect.poll(async () => (await ask(node, '/readyz')).status).toBe(200)
  expect(await ask(node, '/livez')).toEqual({ status: 200, text: 'alive\n' })
  // With a value block the lock is never granted within the call, which would not count as a request.
  await using _lock = await cluster
    .lockspace('s')
    .acquire('payroll', { mode: 'PR', useValue: true })
  await (await cluster.lockspace('s').acquire('short')).unlock()
  const { status, text } = await ask(node, '/metrics')
  expect(status).toBe(200)
  expect(text).toContain('# TYPE holdfast_lock_wait_seconds histogram')
  expect(text).toMatch(/^holdfast_lock_wait_seconds_bucket\{mode="PR",le="0.001"\} 1$/m)
  expect(text).toMatch(/^holdfast_lock_hold_seconds_count\{mode="EX"\} 1$/m)
  expect(text).toMatch(/^holdfast_lock_hold_seconds_bucket\{mode="PR",le="\+Inf"\} 0$/m)
  expect(text).toContain('# TYPE holdfast_lock_requests_total counter')
  expect(text).toMatch(/^holdfast_lock_requests_total\{result="granted",mode="PR"\} 1$/m)
  expect(text).toMatch(/^holdfast_locks 1$/m)
  expect(text).toMatch(/^holdfast_has_quorum 1$/m)
  expect(text).toMatch(/^holdfast_votes\{which="needed"\} 1$/m)
  expect(text).toMatch(/^nodejs_eventloop_lag_seconds /m)
  expect(text).not.toContain('payroll')
})

test('the metrics show waiters, conversions, losses and the traffic with a witness, which is ready', async () => {
  const [n1, n2] = await pair()
  await using node = await start({ ...n1, tieBreaker: 'n1' })
  await using witness = await start({ ...n2, tieBreaker: 'n1', witness: true })
  await using cluster = await node.connect()
  const space = cluster.lockspace('s')
  const lock = await space.acquire('a')
  await lock.convert('PR')
  space.enqueue({ name: 'a', mode: 'EX', alone: true })
  await space.acquire('compact')
  const above0 = '[0.]*[1-9]'
  const expectLine = (line: string): Promise<void> =>
    expect
      .poll(async () => (await ask(node, '/metrics')).text)
      .toMatch(new RegExp(`^holdfast_${line}`, 'm'))
  for (const line of [
    'locks_held{mode="PR"} 1$',
    'locks_held{mode="EX"} 1$',
    'lock_waiters 1$',
    `lock_oldest_waiter_age_seconds ${above0}`,
    'conversions_total{result="granted"} 1$',
    'resources{role="master"} 2$',
    `session_stall_seconds ${above0}`,
    `transport_bytes_total{dir="in"} ${above0}`,
    `transport_rtt_seconds{peer="n2"} ${above0}`,
    'build_info{version="\\d.*",protocol="5"} 1$',
  ])
    await expectLine(line)
  expect((await cluster.status()).witnesses).toMatchObject([{ node: 'n2' }])
  expect((await ask(witness, '/readyz')).status).toBe(200)
  await expect.poll(async () => (await witness.status()).active).toBe(true)
  await using operator = await node.connect()
  await operator.revoke(lock.handle.session)
  await expectLine('lock_lost_total{why="revoked"} 2$')
})

test('each series of a counter is there before its first event', async () => {
  await using node = await start({})
  const series = async () => (await ask(node, '/metrics')).text.match(/^holdfast_\w+_total\S*/gm)
  const before = await series()
  await using cluster = await node.connect()
  const lock = await cluster.lockspace('s').acquire('a', { useValue: true })
  await lock.convert('PR')
  await cluster.lockspace('s').tryAcquire('a', { mode: 'EX' })
  await using operator = await node.connect()
  await operator.revoke(lock.handle.session)
  await expect.poll(async () => (await ask(node, '/metrics')).text).toContain('{why="revoked"} 1')
  expect(await series()).toEqual(before)
})

test('looks for silent connections every second, and ends them', async () => {
  const made = vi.spyOn(process.getBuiltinModule('node:http'), 'createServer')
  await using node = await start({})
  const [{ value: server }] = made.mock.results as [never]
  made.mockRestore()
  expect(server).toMatchObject({ connectionsCheckingInterval: 1_000, headersTimeout: 5_000 })
  Object.assign(server, { headersTimeout: 1 })
  const silent = connect(Number(new URL(`${node.httpAddress}`).port), '127.0.0.1')
  await once(silent.resume(), 'close')
})

test('a drained node is not ready', async () => {
  const [n1, n2] = await pair()
  await using node = await start(n1)
  await using other = await start(n2)
  await using operator = await other.connect()
  await operator.ready()
  await operator.order('drain n1')
  const text = 'not ready: n1 is drained; to help: restart it, or run holdfast resume n1\n'
  await expect.poll(() => ask(node, '/readyz')).toEqual({ status: 503, text })
  await expect.poll(async () => (await ask(other, '/readyz')).status).toBe(200)
})

test('a second process with the name of a member says so', async () => {
  const [n1, n2] = await pair()
  await using first = await start(n1)
  await using member = await start(n2)
  await expect.poll(async () => (await ask(first, '/readyz')).status).toBe(200)
  await using duplicate = await start({ ...n2, listen: { port: 0 }, join: true })
  const words = `another process is a member under the name n2, at ${member.address}`
  await expect.poll(async () => (await ask(duplicate, '/readyz')).text).toContain(words)
})

test('a node that misses a quorum is alive, and says why it is not ready', async () => {
  const peers = [{ node: 'n2', address: deadEnd }]
  await using node = await start({ peers, peerToken: 'a-token-for-the-nodes' })
  expect((await ask(node, '/livez')).status).toBe(200)
  const { status, text } = await ask(node, '/readyz')
  expect(status).toBe(503)
  expect(text).toMatch(/^not ready: a new cluster begins when .* n1 misses n2; to help: start n2/)
})

test('a port that was asked for and is taken is told, and one that was not is replaced', async () => {
  const other = createServer()
  await new Promise<void>((resolve) => void other.listen(0, '127.0.0.1', resolve))
  const { port } = other.address() as AddressInfo
  await expect(start({ http: { port } })).rejects.toThrow(/http: .*EADDRINUSE.*choose another port/)
  await using node = await start({ listen: { port: port - 100 } })
  expect((await ask(node, '/livez')).status).toBe(200)
  other.close()
})

test('a node that was not asked to has no such port', async () => {
  await using node = await createNode({ name: 'n1', listen: { port: 0 } })
  expect(node.httpAddress).toBeUndefined()
})
