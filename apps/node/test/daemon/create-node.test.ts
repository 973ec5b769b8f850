import { rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Cluster, ConnectError, connect, LockDeniedError } from '@holdfast/client'
import { UNNOTICED_MS_MAX } from '@holdfast/driver'
import { TIMING_DEFAULT } from '@holdfast/membership'
import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import { createNode, type Node, NodeError, type NodeOptions } from '../../src/index.ts'
import { deadEnd } from '../support/dead-end.ts'
import { folderOfTest } from '../support/folder.ts'

const running: Node[] = []

afterEach(async () => {
  await Promise.all(running.splice(0).map((node) => node.close()))
})

const clientToken = 'a-token-for-the-clients'

async function startAlone(options: Partial<NodeOptions> = {}): Promise<Node> {
  const node = await createNode({ name: 'n1', listen: { port: 0 }, clientToken, ...options })
  running.push(node)
  return node
}

function dial({ address }: Node, token = clientToken): Promise<Cluster> {
  return connect(address, { token })
}

describe.each(['in process', 'over a WebSocket'] as const)('a session %s', (way) => {
  const open = (node: Node): Promise<Cluster> =>
    way === 'in process' ? node.connect() : dial(node)

  test('waits for its turn, or is denied when it does not want to', async () => {
    const node = await startAlone()
    await using first = await open(node)
    await using second = await open(node)
    const held = await first.lockspace('a').acquire('b')
    await expect(second.lockspace('a').acquire('b', { noQueue: true })).rejects.toThrow(
      LockDeniedError,
    )
    expect(await second.lockspace('a').tryAcquire('b')).toBeUndefined()
    const waiting = second.lockspace('a').acquire('b')
    const wanted = await new Promise((resolve) => held.onBlocking(resolve))
    expect(wanted).toBe('EX')
    await held.unlock()
    expect((await waiting).held).toBe(true)
  })

  test('tells a holder that published a value whom it still keeps waiting', async () => {
    const node = await startAlone()
    await using first = await open(node)
    await using second = await open(node)
    const held = await first.lockspace('a').acquire('b', { mode: 'EX', useValue: true })
    const waiting = second.lockspace('a').acquire('b')
    await new Promise((resolve) => held.onBlocking(resolve))
    await held.convert('EX', { value: new Uint8Array(1) })
    expect(await new Promise((resolve) => held.onBlocking(resolve))).toBe('EX')
    await held.unlock()
    await waiting
  })

  test('passes a value from a writer to a reader', async () => {
    const node = await startAlone()
    await using writer = await open(node)
    await using reader = await open(node)
    const written = await writer.lockspace('a').acquire('b', { mode: 'EX', useValue: true })
    await written.convert('CR', { value: new TextEncoder().encode('news') })
    const read = await reader.lockspace('a').acquire('b', { mode: 'PR', useValue: true })
    expect(read.value?.valid).toBe(true)
    expect(new TextDecoder().decode(read.value?.bytes).replaceAll('\0', '')).toBe('news')
  })

  test('frees its locks when it is closed', async () => {
    const node = await startAlone()
    const first = await open(node)
    await using second = await open(node)
    await first.lockspace('a').acquire('b')
    const waiting = second.lockspace('a').acquire('b')
    await first.close()
    expect((await waiting).held).toBe(true)
  })

  test('an aborted wait leaves nothing behind', async () => {
    const node = await startAlone()
    await using first = await open(node)
    await using second = await open(node)
    const held = await first.lockspace('a').acquire('b')
    const signal = AbortSignal.timeout(20)
    await expect(second.lockspace('a').acquire('b', { signal })).rejects.toThrow(/timeout/)
    // The rejection does not wait for the node. The node has the cancel when it answers the session's next call.
    await second.status()
    await held.unlock()
    expect(await first.lockspace('a').tryAcquire('b')).toBeDefined()
  })

  test('tells what the node knows', async () => {
    const node = await startAlone()
    await using cluster = await open(node)
    await using lock = await cluster.lockspace('a').acquire('b', { mode: 'PR' })
    expect(await cluster.status()).toMatchObject({ node: 'n1', state: 'member', active: true })
    expect(await cluster.locks()).toMatchObject([
      { resource: lock.resource, granted: 'PR', queue: 'granted', master: 'n1' },
    ])
  })

  test('ends with the node, and says so', async () => {
    const node = await startAlone()
    const cluster = await open(node)
    const lock = await cluster.lockspace('a').acquire('b')
    await node.close()
    await expect.poll(() => lock.signal.aborted).toBe(true)
    await cluster.close()
  })
})

describe('a node', () => {
  test('turns strangers away', async () => {
    const node = await startAlone()
    const wrongToken = await dial(node, 'not-the-right-token').catch((error: unknown) => error)
    expect(ConnectError.is(wrongToken) && wrongToken.attempts).toMatchObject([{ code: 'refused' }])
    const other = await connect(node.address, { token: clientToken, cluster: 'other' }).catch(
      (error: unknown) => error,
    )
    expect(ConnectError.is(other) && other.attempts).toMatchObject([{ code: 'wrong-cluster' }])
  })

  test('is found by programs of the same user without a token', async () => {
    await using node = await createNode({ name: 'n1', listen: { port: 0 } })
    await using cluster = await connect(node.address)
    expect(cluster.node).toBe('n1')
  })

  test('keeps its token in its folder, for its user only', async () => {
    const dataDir = await folderOfTest()
    const first = await createNode({ name: 'n1', listen: { port: 0 }, dataDir })
    await first.close()
    await using second = await createNode({ name: 'n1', listen: { port: 0 }, dataDir })
    expect((await stat(join(dataDir, 'client-token'))).mode & 0o777).toBe(0o600)
    await using cluster = await connect(second.address)
    expect(cluster.node).toBe('n1')
  })

  test('makes a new token where a start that was killed left an empty one', async () => {
    const dataDir = await folderOfTest()
    await writeFile(join(dataDir, 'client-token'), '')
    await using node = await createNode({ name: 'n1', listen: { port: 0 }, dataDir })
    await using cluster = await connect(node.address)
    expect(cluster.node).toBe('n1')
  })

  test.each([
    ['a wrong name', { name: 'not a name' }],
    ['peers without a token', { peers: [{ node: 'n2', address: 'ws://127.0.0.1:9' }] }],
    ['itself as a peer', { peers: [{ node: 'n1', address: 'x' }] }],
    ['a weight beyond 10', { weight: 11 }],
    ['a short token', { clientToken: 'short' }],
    ['one token for both', { peerToken: clientToken }],
    ['an address of another machine', { listen: { host: '192.0.2.1', port: 0 } }],
    ['every address without TLS', { listen: { host: '0.0.0.0', port: 0 } }],
  ] as const)('refuses %s', async (_, options) => {
    const error = await startAlone(options).catch((reason: unknown) => reason)
    expect(NodeError.is(error) && error.code).toBe('bad-options')
  })

  test('refuses a voter without a data directory, and no other node', async () => {
    const peerToken = 'a-token-for-the-nodes'
    const peers = [{ node: 'n2', address: deadEnd }]
    for (const voter of [{}, { peers }, { peers, join: true }, { peers, witness: true }])
      await expect(startAlone({ peerToken, ...voter })).rejects.toThrow(/^dataDir is missing/)
    await startAlone({ peerToken, peers, join: true, votes: 0 })
    await startAlone({ peerToken, peers, quickStart: true })
    await startAlone({ peerToken, peers, dataDir: await folderOfTest() })
  })

  test('refuses a guard that does not cover the lost time that a node may not notice', async () => {
    const timing = (guardMs: number) => ({ timing: { ...TIMING_DEFAULT, guardMs } })
    await expect(startAlone(timing(UNNOTICED_MS_MAX))).rejects.toMatchObject({
      code: 'bad-options',
      message: 'guardMs must be above 50, the lost time that a node may not notice, not 50',
    })
    await expect(startAlone(timing(UNNOTICED_MS_MAX + 1))).resolves.toMatchObject({ name: 'n1' })
  })

  test('refuses a port and a folder that are in use', async () => {
    const dataDir = await folderOfTest()
    const first = await startAlone({ dataDir })
    const port = Number(new URL(first.address).port)
    await expect(startAlone({ dataDir })).rejects.toMatchObject({ code: 'store-unusable' })
    await expect(startAlone({ listen: { port } })).rejects.toMatchObject({ code: 'listen-failed' })
  })

  test('can be closed twice, and answers nothing afterwards', async () => {
    const node = await startAlone()
    await Promise.all([node.close(), node.close()])
    expect(await node.stopped).toMatchObject({ why: 'closed' })
    await expect(node.connect()).rejects.toMatchObject({ code: 'stopped' })
    await expect(node.leave()).rejects.toMatchObject({ code: 'stopped' })
  })
})

test('a node runs even where it cannot leave its token for others to find', async () => {
  // No folder belongs to this user, so none is private to it.
  const user = vi.spyOn(process, 'geteuid').mockReturnValue(4_000_000)
  const kinds: string[] = []
  const node = await startAlone({ onEvent: ({ kind }) => kinds.push(kind) })
  onTestFinished(() => rm(join(tmpdir(), 'holdfast-4000000'), { recursive: true }))
  user.mockRestore()
  expect(kinds).toContain('token-not-published')
  await using cluster = await dial(node)
  expect(cluster.node).toBe('n1')
})

test.each([
  [{ datadir: 'x' }, 'did you mean dataDir?'],
  [{ port: 7_400 }, 'did you mean listen.port?'],
  [{ tls: { cert: '', key: '', CA: '' } }, 'tls.CA: unknown in tls; did you mean tls.ca?'],
  [{ timing: 'quick' }, 'timing: "quick" must be default, fast, wan, or an object'],
  [{ timing: { ...TIMING_DEFAULT, rho: '0.01' } }, 'timing: an object must be'],
  [{ limits: { sessionLeaseMs: '5000' } }, 'limits.sessionLeaseMs: "5000" must be a whole number'],
  [{ witness: 'false' }, 'witness: "false" must be true or false'],
  [{ peers: 'n2=ws://127.0.0.1:9' }, 'must be a list'],
  [{ peers: [{ name: 'n2', address: 'x' }] }, 'peers[0].node is missing'],
  [{ peerToken: 918_273_645 }, 'peerToken: the value must be a text'],
  [{ tls: 'a private key' }, 'tls: the value must be an object'],
  [{ votes: -1, weight: 11 }, 'from 0 to 100; weight: 11 must be'],
])('the mistake %j starts no node', async (options, words) => {
  await expect(startAlone(options as never)).rejects.toThrow(words)
})

test('a limit that is undefined has its default', async () => {
  const unset = { limits: { sessionLeaseMs: undefined }, clientLimits: { guardMs: undefined } }
  const node = await startAlone(unset as never)
  await using cluster = await node.connect()
  await using lock = await cluster.lockspace('test').acquire('x', { timeoutMs: 20_000 })
  expect(lock.held).toBe(true)
})

test('a request waits for a node that is away for longer than `patienceMs`', async () => {
  const node = await startAlone()
  await using cluster = await connect(node.address, { patienceMs: 0 })
  await node.close()
  const asked = cluster.lockspace('test').request('later', () => 'granted')
  await expect(cluster.lockspace('test').tryAcquire('now')).rejects.toThrow(ConnectError)
  await startAlone({ listen: { port: Number(new URL(node.address).port) } })
  expect(await asked).toBe('granted')
})

test('leave signals a callback in its process, and keeps the lock until that has ended', async () => {
  const node = await startAlone({ limits: { drainMs: 50 } })
  const space = (await node.connect()).lockspace('a')
  const began = Promise.withResolvers()
  const work = space.request('b', async (lock) => {
    began.resolve()
    await new Promise((resolve) => lock.signal.addEventListener('abort', resolve))
    await new Promise((resolve) => setTimeout(resolve, 300))
    return lock.held
  })
  await began.promise
  const left = node.leave()
  expect(await work).toBe(true)
  await left
})
