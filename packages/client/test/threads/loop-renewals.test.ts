/** A long loop of calls whose own connection carries no pong, with a side connection that the test plays. */
import { expect, onTestFinished, test } from 'vitest'
import { createCluster } from '../../src/cluster/cluster.ts'
import { createFakeNode } from '../support/fake-node.ts'
import { granted, turn } from '../support/setting.ts'

const LEASE_MS = 5_000

async function start({ authorityMs = LEASE_MS } = {}) {
  const node = createFakeNode(LEASE_MS)
  const [log, unread] = [[], []]
  const openSide = ({ session }) => {
    log.push(session)
    const ping = (at) => unread.push({ at, authorityMs })
    return { ping, read: () => unread.shift(), close: () => log.push('closed') }
  }
  const cluster = await createCluster({
    openPort: async () => ({ ...(await node.openPort()), openSide }),
    clock: { now: () => node.now, jumps: () => 0 },
  })
  onTestFinished(() => cluster.close())
  const lock = await granted({ node, cluster })
  node.answers = false
  const space = cluster.lockspace('s')
  const loop = (forMs) => {
    for (const until = node.now + forMs; node.now < until; node.now += 1)
      space.acquire('a').catch(() => undefined)
  }
  return { node, lock, log, loop }
}

test('the lock is held throughout, and the side connection ends with the loop', async () => {
  const { lock, log, loop } = await start()
  loop(2 * LEASE_MS)
  expect(lock.held).toBe(true)
  await turn()
  await turn()
  expect([lock.held, log]).toEqual([true, ['n1/1', 'closed']])
})

test('a short loop opens no side connection', async () => {
  const { log, loop } = await start()
  loop(600)
  expect(log).toEqual([])
})

test('a node without a lease renews nothing', async () => {
  const { lock, loop } = await start({ authorityMs: 0 })
  loop(LEASE_MS)
  expect(lock.held).toBe(false)
})

test('a program that hangs within the loop loses its lock after one lease', async () => {
  const { node, lock, loop } = await start()
  loop(LEASE_MS)
  node.now += LEASE_MS
  expect(lock.held).toBe(false)
})

test('a loop in each turn does not hide a dead connection', async () => {
  const { lock, loop } = await start()
  for (let turns = 0; turns < 7; turns += 1) {
    loop(1_500)
    await turn()
  }
  expect(lock.held).toBe(false)
})
