// @module-tag extended
/** A client refuses to go on while two clusters answer at its addresses, and only then. */
import { once } from 'node:events'
import { createServer } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import { connect, createClient } from '@holdfast/client'
import getPort from 'get-port'
import { expect, onTestFinished, test } from 'vitest'
import { createNode } from '../../src/index.ts'

const token = 'a-token-for-the-clients'
const TWO = 'two clusters answer'
const addressOf = (port: number) => `ws://127.0.0.1:${port}`

async function start(port = 0, more = {}) {
  const secrets = { clientToken: token, peerToken: 'a-token-for-the-nodes' }
  const options = { name: 'n1', listen: { port }, quickStart: true, timing: 'wan', ...secrets }
  const node = await createNode({ ...options, ...more })
  onTestFinished(() => node.close())
  await using own = await node.connect()
  await own.ready()
  return node
}

const joining = (name: string, { address }) =>
  start(0, { name, join: true, peers: [{ node: 'n1', address }] })

test('no call gets a lock, until one of the clusters has stopped', { tags: 'slow' }, async () => {
  const [one, other] = [await start(), await start()]
  const addresses = [one.address, other.address]
  const refusal = { name: 'ConnectError', message: expect.stringContaining(TWO) }
  await expect(connect(addresses, { token })).rejects.toMatchObject(refusal)
  await using lazy = createClient(addresses, { token })
  await expect(lazy.lockspace('s').acquire('a')).rejects.toMatchObject(refusal)
  await one.close()
  expect((await lazy.lockspace('s').acquire('a')).held).toBe(true)
})

test('a cluster that appears later aborts the work, which keeps its lock until it returns', async () => {
  const [one, port] = [await start(), await getPort()]
  await using client = await connect([one.address, addressOf(port)], { token })
  await using rival = await connect(one.address, { token })
  const seen = []
  const work = client.lockspace('s').request('a', async ({ signal }) => {
    await Promise.all([once(signal, 'abort'), start(port)])
    await delay(300)
    seen.push(signal.reason.message, await rival.lockspace('s').tryAcquire('a'))
  })
  await work.catch(() => undefined)
  expect(seen).toEqual([expect.stringContaining(TWO), undefined])
  await expect(client.lockspace('s').acquire('b')).rejects.toThrow(TWO)
})

test('a program that has failed over notices a new cluster at its one address', async () => {
  const first = await start()
  await Promise.all([joining('n2', first), joining('n3', first)])
  await using client = await connect(first.address, { token })
  const lock = await client.lockspace('s').acquire('a')
  await first.leave()
  await first.close()
  expect(lock.held).toBe(true)
  const peerToken = 'a-token-of-other-nodes'
  await Promise.all([
    once(lock.signal, 'abort'),
    start(Number(new URL(first.address).port), { peerToken }),
  ])
  expect(lock.signal.reason.message).toContain(TWO)
})

test('a cluster that is created again behind the same addresses is usable', async () => {
  const ports = [await getPort(), await getPort()]
  const old = await start(ports[0])
  await using client = await connect(ports.map(addressOf), { token })
  const tokenOfLock = () => client.lockspace('s').request('a', (lock) => lock.token)
  const before = await tokenOfLock()
  await old.close()
  await start(ports[1])
  expect(await tokenOfLock()).toBeGreaterThan(before)
})

test('members of one cluster pass, and a silent address delays connect by less than its timeout', async () => {
  const first = await start()
  const second = await joining('n2', first)
  const sockets = []
  const silent = createServer((socket) => sockets.push(socket)).listen(0, '127.0.0.1')
  await once(silent, 'listening')
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy()
    silent.close()
  })
  const addresses = [first.address, second.address, addressOf(silent.address().port)]
  const from = performance.now()
  await using client = await connect(addresses, { token })
  expect(performance.now() - from).toBeLessThan(2_000)
  expect((await client.lockspace('s').acquire('a')).held).toBe(true)
})
