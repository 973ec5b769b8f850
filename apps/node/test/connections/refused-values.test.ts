// @module-tag slow
import { join } from 'node:path'
import { connect, createClient } from '@holdfast/client'
import { LEASE_MS_OF_PROFILE } from '@holdfast/client/internal'
import { TIMINGS } from '@holdfast/membership/internal'
import { sqlite } from '@holdfast/store-sqlite'
import { afterAll, expect, test } from 'vitest'
import { createNode, embed } from '../../src/index.ts'
import { folderOfTest } from '../support/folder.ts'

const token = 'a-token-for-the-clients'
const options = { name: 'n1', listen: { port: 0 }, quickStart: true, clientToken: token }
const node = await createNode({ ...options, sessionTimeoutMs: 6_000 })
afterAll(() => node.close())

test('the client knows the lease of each profile', () => {
  const leases = Object.entries(TIMINGS).map(([name, { promiseMs }]) => [name, promiseMs])
  expect(LEASE_MS_OF_PROFILE).toEqual(Object.fromEntries(leases))
})

test.each([
  [{ sessionTimeoutMs: 8_000 }, "8000 is above this cluster's 6000 ms"],
  [{ sessionTimeoutMs: 500 }, "500 is below this cluster's lease of 3000 ms"],
  [{ sessionTimeoutMs: 60_000 }, 'sessionTimeoutMs: 60000 must be a number of ms from 0 to 10,000'],
  [{ sessionTimeoutMs: Infinity }, 'sessionTimeoutMs: Infinity must'],
  [{ sessionTimeoutMs: 5_000, reconnect: false }, 'reconnect: false'],
  [{ backUpFirst: true }, 'backUpFirst'],
  [{ outliveMs: 50 }, 'outliveMs: 50 must'],
  [{ outliveMs: 60_000 }, 'outliveMs: 60000 must'],
])('connect and createClient refuse %o', async (given, words) => {
  await expect(connect(node.address, { token, ...given })).rejects.toThrow(words)
  const call = async () => {
    await using cluster = createClient(node.address, { token, ...given })
    await cluster.lockspace('s').acquire('a')
  }
  await expect(call()).rejects.toThrow(words)
})

test('a running program opens new sessions after the cluster has lowered its timeout', async () => {
  await using own = await createNode({ ...options, sessionTimeoutMs: 6_000 })
  const given = { token, sessionTimeoutMs: 6_000 }
  await using eager = await connect(own.address, given)
  await using lazy = createClient(own.address, given)
  await lazy.ready()
  await eager.order('timing default sessionTimeoutMs=4000')
  for (const cluster of [eager, lazy]) {
    const { handle } = await cluster.lockspace('s').acquire('a', { mode: 'NL' })
    const closed = new Promise((resolve) => cluster.onClosed(resolve))
    await using operator = await own.connect()
    await Promise.all([operator.revoke(handle.session), closed])
    expect(await cluster.lockspace('s').request('b', () => 'ran')).toBe('ran')
  }
})

test('a node refuses what it would ignore', async () => {
  const file = join(await folderOfTest(), 'holdfast.db')
  const lazy = { lazy: true, store: () => sqlite(file) }
  const limits = { sessionLeaseMs: 5_000 }
  for (const [call, word] of [
    [() => node.connect({ sessionTimeoutMs: 5_000 }), 'sessionTimeoutMs: unknown'],
    [() => node.connect({ mayBlockMs: 5_000 }), 'mayBlockMs: needs'],
    [() => node.leave({ timeoutMs: 5 }), 'timeoutMs: unknown in leave'],
    [() => embed({ ...lazy, connect: { patienceMs: 5 } }), 'patienceMs: unknown'],
    [() => embed({ ...lazy, thread: false, connect: { mayBlockMs: 5 } }), 'mayBlockMs: needs'],
    [() => createNode({ ...options, sessionTimeoutMs: 6_000, limits }), 'sessionLeaseMs'],
    [async () => sqlite(file, { table: 'locks' }), 'table is no option of sqlite()'],
  ])
    await expect(call()).rejects.toThrow(word)
})
