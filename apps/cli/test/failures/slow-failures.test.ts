// @module-tag extended
/** Failures that take long waits, or need a cluster of their own kind. */
import { spawn } from 'node:child_process'
import { readdir, rm } from 'node:fs/promises'
import { setTimeout as delay } from 'node:timers/promises'
import { connect } from '@holdfast/client'
import { beforeEach, expect, test } from 'vitest'
import { launchPlayCluster, type PlayCluster } from '../support/play-cluster.ts'

const holderFile = new URL('../support/holder.ts', import.meta.url)
let cluster: PlayCluster

beforeEach(async () => {
  cluster = await launchPlayCluster({ nodes: 3 })
  return () => cluster[Symbol.asyncDispose]()
})

test('a client that dies frees its lock at once, long before its lease is over', async () => {
  const { createNode } = await import('@holdfast/node')
  // The leases of these two nodes last longer than a test may take.
  const HOUR_MS = 3_600_000
  const lengths = { heartbeatMs: 1_000, suspectMs: HOUR_MS / 2, promiseMs: HOUR_MS, guardMs: 100 }
  const steps = { electionMs: 500, batchMs: 30, installMs: HOUR_MS, retryMs: 30, notesMs: 1_500 }
  const shared = {
    cluster: 'play',
    listen: { port: 0 },
    clientToken: cluster.access.token,
    peerToken: 'a-token-for-the-nodes',
    quickStart: true,
    timing: { ...lengths, ...steps, rho: 0.01 },
    limits: { sessionLeaseMs: HOUR_MS },
  }
  await using first = await createNode({ ...shared, name: 'a' })
  const peers = [{ node: first.name, address: first.address }]
  await using second = await createNode({ ...shared, name: 'b', peers, join: true })
  await using other = await second.connect()
  const holder = cluster.script(holderFile, ['killed'], { HOLDFAST_ADDRESS: first.address })
  await holder.said('held')
  holder.child.kill('SIGKILL')
  await using lock = await other.lockspace('test').acquire('killed')
  expect(lock.held).toBe(true)
})

test('a client that stalls for its lease frees its lock, and knows when it wakes up', async () => {
  const holder = cluster.script(holderFile, ['stopped'])
  await holder.said('held')
  holder.child.kill('SIGSTOP')
  await using other = await cluster.connect(1)
  await other.lockspace('test').acquire('stopped')
  holder.child.kill('SIGCONT')
  await holder.said('lost')
  expect(holder.stdout()).toMatch(/lost \S+ held=false/)
})

test('locks and a waiting conversion survive the death of one node after the other', async () => {
  await using program = await cluster.connect()
  await using rival = await cluster.connect(1)
  const locks = program.lockspace('test')
  const lock = await locks.acquire('long', { mode: 'EX' })
  const { token } = lock
  const reader = await locks.acquire('read', { mode: 'PR' })
  const upgrader = await locks.acquire('read', { mode: 'PR' })
  const upgrading = upgrader.convert('EX', { noDeadlockWait: true }).catch((error) => error)
  let losses = 0
  lock.signal.addEventListener('abort', () => {
    losses += 1
  })
  for (const name of ['n1', 'n2']) {
    await delay(1_800)
    expect(program.node).toBe(name)
    await cluster.endNode(name, 'SIGKILL')
    await delay(100)
    expect([name, losses, lock.held]).toEqual([name, 0, true])
    cluster.startNode(name)
    await cluster.gathered(['n1', 'n2', 'n3'])
    expect(await rival.lockspace('test').tryAcquire('long', { mode: 'EX' })).toBe(undefined)
    expect([name, losses, lock.held, lock.token]).toEqual([name, 0, true, token])
  }
  expect([upgrader.held, upgrader.mode]).toEqual([true, 'PR'])
  await reader.unlock()
  expect([await upgrading, upgrader.mode]).toEqual([undefined, 'EX'])
  await lock.unlock()
  await using next = await rival.lockspace('test').tryAcquire('long', { mode: 'EX' })
  expect(next?.token ?? 0n).toBeGreaterThan(token ?? 0n)
})

test('a program that blocks its event loop keeps its lock, although its node dies meanwhile', async () => {
  await using program = await cluster.connect(0, { mayBlockMs: 30_000 })
  await using rival = await cluster.connect(1)
  const locks = program.lockspace('test')
  const converted = await locks.acquire('converted', { mode: 'PR' })
  const [lock] = await Promise.all([locks.acquire('blocked'), converted.convert('EX')])
  const node = cluster.nodes.get('n1')
  expect([program.node, lock.held]).toEqual(['n1', true])
  spawn('sh', ['-c', `sleep 1; kill -9 ${node?.pid}`])
  // This is longer than a program may trust a node that has died.
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 4_500)
  expect([lock.held, lock.signal.aborted, converted.held]).toEqual([true, false, true])
  await node?.gone
  expect(await rival.lockspace('test').tryAcquire('blocked', { mode: 'EX' })).toBe(undefined)
  expect(lock.held).toBe(true)
  await lock.unlock()
})

test('a program that computes right after its grant keeps the lock when its node restarts', async () => {
  const options = { cluster: 'play', token: cluster.access.token, mayBlockMs: 60_000 }
  await using program = await connect(cluster.addressOf('n1'), options)
  const space = program.lockspace('test')
  const lock = await space.acquire('computes')
  const ending = cluster.endNode('n1', 'SIGTERM')
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 8_000)
  expect(lock.held).toBe(true)
  await lock.unlock()
  await ending
})

test('a lock moves on a second time while the first node is still away', async () => {
  await using program = await connect(cluster.addressOf('n1'), {
    cluster: 'play',
    token: cluster.access.token,
  })
  const lock = await program.lockspace('test').acquire('moves')
  const visited = new Set<string | undefined>()
  while (visited.size < 2) {
    visited.add(program.node)
    await cluster.endNode(program.node, 'SIGTERM')
    await program.ready()
  }
  expect(lock.held).toBe(true)
  await lock.unlock()
})

const kill = (name: string): Promise<unknown> => cluster.endNode(name, 'SIGKILL')

/** Resolves when n1 grants nothing any more: it may do so for a while after the death of the others. */
async function noMajority(): Promise<void> {
  await using client = await cluster.connect()
  while ((await client.status()).trouble === undefined) await delay(50)
}

test('a wait outlives the loss of the majority and of all nodes', async () => {
  const why = /granted.*: n1 hears 1 of 3 votes, and 2 are needed; it misses n2 and n3/
  await Promise.all([kill('n2'), kill('n3')])
  await noMajority()
  const patient = cluster.holdfast(['run', '-w', '1d', 'wanted', 'echo', 'got'])
  const [late, busy] = await Promise.all([
    cluster.holdfast(['run', '-w', '8s', 'other', 'true']).ended,
    cluster.holdfast(['run', '-n', 'other', 'true']).ended,
  ])
  expect([late.code, busy.code]).toEqual([69, 69])
  expect(late.stderr).toMatch(why)
  expect(busy.stderr).toMatch(why)

  await kill('n1')
  const early = cluster.holdfast(['run', '-w', '10m', 'early', 'echo', 'there'])
  await expect.poll(early.stderr).toContain('no node answers yet')
  cluster.startNode('n1')
  cluster.startNode('n2')
  const [first, second] = await Promise.all([patient.ended, early.ended])
  expect([first.code, first.stdout, second.code, second.stdout]).toEqual([0, 'got\n', 0, 'there\n'])
  expect(first.stderr).toMatch(why)
})

async function grant(): Promise<bigint> {
  await using session = await cluster.connect()
  return await session.lockspace('a').request('b', (lock) => lock.token ?? 0n)
}

function foundAnew(name: string, ...flags: readonly string[]) {
  const running = cluster.holdfast([
    'force-new-cluster',
    '--data-dir',
    cluster.dataDir(name),
    ...flags,
  ])
  running.child.stdin?.end()
  return running.ended
}

test('a surviving node founds the cluster anew, and the others join it, with higher tokens', async () => {
  const before = await grant()
  const busy = await foundAnew('n1', '--yes')
  expect(busy.code).toBe(69)
  expect(busy.stderr).toMatch(/another process.*stop that node/)
  for (const name of cluster.nodes.keys()) await cluster.endNode(name, 'SIGKILL')
  await rm(cluster.dataDir('n3'), { recursive: true })
  const unasked = await foundAnew('n1')
  expect(unasked.code).toBe(64)
  expect(unasked.stderr).toContain('both clusters grant the same locks')
  expect(unasked.stderr).toContain('all tickets are lost')
  expect(unasked.stderr).toContain('add --yes to confirm')
  const { code, stderr } = await foundAnew('n1', '--yes')
  expect([code, stderr]).toEqual([0, expect.stringContaining('n1 is the only voter')])
  cluster.startNode('n1')
  await cluster.gathered(['n1'])
  expect(await grant()).toBeGreaterThan(before)
  // One comes back with the folder of the old cluster, the other one has lost it.
  cluster.startNode('n2')
  cluster.startNode('n3')
  await cluster.gathered(['n1', 'n2', 'n3'])
})

test('a folder that is none of a node is refused, and stays as it is', async () => {
  const { code, stderr } = await foundAnew('nowhere', '--yes')
  expect(code).toBe(69)
  expect(stderr).toContain('nowhere is not the data folder of a node')
  expect(await readdir(`${cluster.dataDir('n1')}/..`)).not.toContain('nowhere')
})
