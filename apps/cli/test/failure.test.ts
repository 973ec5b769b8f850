import { createNode } from '@holdfast/node'
import { describe, expect, test } from 'vitest'
import { startPlayCluster } from './play-cluster.ts'

const LEASE_MS = 3_000
const holderFile = new URL('./holder.ts', import.meta.url)
const cluster = await startPlayCluster({ nodes: 3, flags: ['--session-lease-ms', `${LEASE_MS}`] })

/** How long it takes until the lock can be had by somebody else. */
async function handOverMs(name: string, node = 0): Promise<number> {
  const since = performance.now()
  await using other = await cluster.connect(node)
  await using lock = await other.lockspace('test').acquire(name)
  expect(lock.held).toBe(true)
  return performance.now() - since
}

describe('a client that dies', () => {
  test('frees its lock at once, long before its lease is over', async () => {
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

  test('frees its lock when it stands still for its lease, and knows when it wakes up', async () => {
    const holder = cluster.script(holderFile, ['stopped'])
    await holder.said('held')
    holder.child.kill('SIGSTOP')
    const took = await handOverMs('stopped', 1)
    // Its last ping may be a sixth of the lease old when it is stopped.
    expect(took).toBeGreaterThan(LEASE_MS * 0.7)
    holder.child.kill('SIGCONT')
    await holder.said('lost')
    expect(holder.stdout()).toMatch(/lost \S+ held=false/)
    holder.child.kill('SIGKILL')
  })
})

describe('a node that is asked to stop', () => {
  test('hands over and ends with 0; its clients go on elsewhere, and nobody loses a lock', async () => {
    await using leaving = await cluster.connect(2)
    await using staying = await cluster.connect(1)
    expect([leaving.node, staying.node]).toEqual(['n3', 'n2'])
    // The first user of a name becomes its master.
    await using _first = await leaving.lockspace('test').acquire('handed-over', { mode: 'NL' })
    const kept = await staying.lockspace('test').acquire('handed-over')
    expect(await cluster.endNode('n3', 'SIGTERM')).toBe('exit code 0')
    expect(kept.held).toBe(true)
    const next = leaving.lockspace('test').acquire('handed-over')
    const wanted = await new Promise((resolve) => kept.onBlocking(resolve))
    expect(wanted).toBe('EX')
    await kept.unlock()
    await using other = await next
    expect(other.token ?? 0n).toBeGreaterThan(kept.token ?? 0n)
    cluster.startNode('n3')
    await cluster.gathered(['n1', 'n2', 'n3'])
  })
})

/** A client of n3 holds a lock, one of n2 waits for it, and n3 gets the signal. Tells whether the lock stays. */
async function staysAfter(signal: 'SIGTERM' | 'SIGKILL'): Promise<boolean> {
  await using holding = await cluster.connect(2)
  await using waiting = await cluster.connect(1)
  const held = await holding.lockspace('test').acquire(`until ${signal}`)
  const next = waiting.lockspace('test').acquire(`until ${signal}`)
  await new Promise((resolve) => held.onBlocking(resolve))
  // Only a backup saves a lock in a crash. Without this wait, chance would decide whether the lock has one by then.
  if (signal === 'SIGKILL') await expect.poll(() => held.backUp()).toBe(true)
  await cluster.restartNode('n3', signal)
  const stays = held.held
  if (stays) await held.unlock()
  await using _lock = await next
  return stays
}

test('a held lock outlives an orderly stop of its node, and with a backup also a crash', async () => {
  expect([await staysAfter('SIGTERM'), await staysAfter('SIGKILL')]).toEqual([true, true])
})

describe('a node that dies', () => {
  test('takes the locks that it mastered nowhere: others master them, tokens rise, holders keep theirs', async () => {
    // This program gets no backup, so its lock goes with the node.
    await using first = await cluster.connect(0, { reconnect: false })
    await using second = await cluster.connect(1)
    const kept = await second.lockspace('test').acquire('kept', { mode: 'PR' })
    const before = await first.lockspace('test').acquire('mastered')
    const master = (await first.locks()).find(({ resource }) => resource.name === 'mastered')
    expect(master?.master).toBe(first.node)
    const waiting = second.lockspace('test').acquire('mastered')
    cluster.nodes.get(first.node ?? '')?.kill('SIGKILL')
    await using after = await waiting
    expect(before.signal.aborted).toBe(true)
    expect(after.token ?? 0n).toBeGreaterThan(before.token ?? 0n)
    const lastLines = cluster.log.slice(-30).map((line) => JSON.stringify(line))
    expect(kept.held, [kept.signal.reason, ...lastLines].join('\n')).toBe(true)
    await kept.unlock()
  })

  test('comes back and takes part again', async () => {
    cluster.startNode('n1')
    await cluster.gathered(['n1', 'n2', 'n3'])
    await using back = await cluster.connect(0)
    expect(back.node).toBe('n1')
    const { members } = await back.status()
    expect(members.find(({ node }) => node === 'n1')?.joined).toBeGreaterThan(1)
    await back.lockspace('test').request('again', (lock) => expect(lock.held).toBe(true))
  })
})
