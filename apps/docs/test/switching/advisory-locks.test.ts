// @module-tag extended
/** from-advisory-locks.md, on a real PostgreSQL. */

import { hasPostgres, startPostgres } from '@holdfast/servers'
import { LockDeadlockError, LockLostError } from 'holdfast'
import { embed } from 'holdfast/node'
import { postgres } from 'holdfast/store-postgres'
import pg from 'pg'
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import * as example from '../../examples/switching/advisory-locks.ts'
import {
  enter,
  expectBridge,
  expectGuards,
  expectOrder,
  expectTurns,
  nothing,
  openRoom,
} from './room.ts'
import { needPostgres } from './servers.ts'

let server: Awaited<ReturnType<typeof startPostgres>>
/** For the looks of the tests. */
let admin: pg.Pool

function newPool(options: pg.PoolConfig = {}): pg.Pool {
  const pool = new pg.Pool({ connectionString: server.urlOf(), ...options })
  // Some tests end connections.
  return pool.on('error', nothing).on('connect', (client) => client.on('error', nothing))
}

function openPool(options?: pg.PoolConfig): pg.Pool {
  const pool = newPool(options)
  onTestFinished(() => pool.end())
  return pool
}

async function openClient(): Promise<pg.PoolClient> {
  const client = await openPool().connect()
  onTestFinished(() => client.release(true))
  return client
}

const openSession = async () => example.withSession(await openClient())
const ask = async (sql: string) => (await admin.query({ text: sql, rowMode: 'array' })).rows[0]?.[0]
const ADVISORY = "from pg_locks where locktype = 'advisory'"
const isKeyFree = (key = 42) => ask(`select count(*) = 0 ${ADVISORY} and objid = ${key}`)
const queued = (count: number) =>
  expect.poll(() => ask(`select count(*)::int ${ADVISORY} and not granted`)).toBe(count)
const cutHolder = () => ask(`select pg_terminate_backend(pid, 600000) ${ADVISORY}`)
const addItem = (client) => client.query('update orders set items = items + 1 where id = 42')
const items = () => ask('select items from orders')

beforeAll(async () => {
  if (!hasPostgres) return
  server = await startPostgres()
  admin = newPool()
  await ask('create table orders (id int, items int default 0, fence bigint not null default 0)')
})

beforeEach(async (context) => {
  needPostgres(context)
  await expect.poll(() => ask(`select count(*)::int ${ADVISORY}`)).toBe(0)
  await ask('delete from orders')
  await ask('insert into orders values (42)')
})

afterAll(async () => {
  await admin?.end()
  await server?.stop()
})

const sides = {
  PostgreSQL: async () => ({
    programs: [await openSession(), await openSession(), await openSession()],
    isFree: isKeyFree,
    queued,
    late: { code: '55P03' },
  }),
  async Holdfast() {
    const room = await openRoom()
    return {
      programs: [room.orders, room.others, room.orders].map(example.withHoldfast),
      isFree: (key = 42) => room.isFree(example.nameOfKey(key)),
      queued: room.queued,
      late: { name: 'LockTimeoutError' },
    }
  },
}

describe.each(Object.entries(sides))('%s', (_, open) => {
  test('takes and unlocks, and serves waiters in order', async () => {
    const { programs, isFree, queued } = await open()
    await expectGuards(programs[0].run, isFree)
    await expectOrder(
      programs.map(({ run }) => run),
      queued,
    )
  })

  test('tries once, and waits with a limit', async () => {
    const {
      programs: [first, second],
      late,
    } = await open()
    expect([await first.tryOnce(), await second.tryOnce()]).toEqual([true, false])
    await expect(second.wait()).rejects.toMatchObject(late)
  })

  test('lets readers in together, and no writer', async () => {
    const [first, second, third] = (await open()).programs
    const reader = await enter(first.read)
    await second.read(nothing)
    await reader.leave()
    await expectTurns(first.read, third.run)
  })

  test('takes several keys', async () => {
    const { programs, isFree } = await open()
    for (const key of [42, 43]) await expectGuards(programs[0].several, () => isFree(key))
  })

  test('grants a nested lock ahead of a waiter', async () => {
    const {
      programs: [first, second],
      queued,
    } = await open()
    const served: string[] = []
    const outer = await enter((work) => first.nested(work, async () => served.push('nested')))
    const waiting = second.run(async () => served.push('waiter'))
    await queued(1)
    await Promise.all([outer.leave(), waiting])
    expect(served).toEqual(['nested', 'waiter'])
  })
})

test('the forms of a number are one key, and one name', async () => {
  const client = await openClient()
  const keys = [42, 42n, '042']
  for (const key of keys) await client.query('select pg_advisory_lock($1)', [key])
  expect(await ask(`select count(*)::int ${ADVISORY}`)).toBe(1)
  expect(keys.map(example.nameOfKey)).toEqual(Array(3).fill('order/42'))
})

test('the inner lock of an owner has a higher fencing token', async () => {
  const task = (await openRoom()).orders.as('task')
  const [outer, inner] = [await task.acquire('order/42'), await task.acquire('order/42')]
  expect(inner.token).toBeGreaterThan(outer.token)
})

test('without `anyOrder`, a nested lock behind a waiter is a deadlock', async () => {
  const room = await openRoom()
  const task = room.orders.as('task')
  const outer = await enter((work) =>
    task.request('order/42', () => work().then(() => task.request('order/42', nothing))),
  )
  const waiting = room.others.request('order/42', nothing)
  await room.queued(1)
  const ends = await Promise.allSettled([outer.leave(), waiting])
  expect(ends.flatMap(({ reason }) => reason ?? [])).toEqual([expect.any(LockDeadlockError)])
})

test('opposite orders fail one connection, and one owner', async () => {
  const clients = [await openClient(), await openClient()]
  const lock = (at: number, key: number) => clients[at].query(`select pg_advisory_lock(${key})`)
  await Promise.all([lock(0, 42), lock(1, 43)])
  const theirs = [lock(0, 43), lock(1, 42)]
  await expect(Promise.race(theirs)).rejects.toMatchObject({ code: '40P01' })

  const { orders } = await openRoom()
  const [one, other] = [orders.as('one'), orders.as('other')]
  await Promise.all([one.acquire('a'), other.acquire('b')])
  await expect(Promise.race([one.acquire('b'), other.acquire('a')])).rejects.toThrow(
    LockDeadlockError,
  )
})

test('a transaction that has lost its advisory lock commits nothing', async () => {
  const pool = openPool()
  await example.withTransactionLock(pool, addItem)
  expect([await items(), await isKeyFree()]).toEqual([1, true])
  const cut = example.withTransactionLock(pool, (client) => addItem(client).then(cutHolder))
  await expect(cut).rejects.toThrow(/connection/i)
  expect(await items()).toBe(1)
})

test('the fencing token refuses a transaction whose lock a later holder has used', async () => {
  const [room, narrow] = [await openRoom(), openPool({ max: 1 })]
  const occupied = await narrow.connect()
  const late = example.withHoldfast(room.orders).transact(narrow, addItem)
  await expect.poll(() => narrow.waitingCount).toBe(1)
  await room
    .revoke()
    .then(() => example.withHoldfast(room.others).transact(admin, addItem))
    .finally(() => occupied.release())
  await expect(late).rejects.toThrow('a later holder has used order 42')
  expect(await items()).toBe(1)
})

test("a transaction outlives Holdfast's lock, and its row blocks the next holder", async () => {
  const room = await openRoom()
  const first = await enter((work) =>
    example
      .withHoldfast(room.orders)
      .transact(admin, (client) => work().then(() => addItem(client))),
  )
  await room.revoke()
  const next = example.withHoldfast(room.others).transact(admin, addItem)
  await expect.poll(() => ask('select count(*)::int from pg_locks where not granted')).toBe(1)
  await expect(first.leave()).rejects.toThrow(LockLostError)
  await next
  expect(await items()).toBe(2)
})

test('an advisory lock ends with its connection, and no other one can unlock it', async () => {
  const session = await openSession()
  const signal = session.hear()
  await session.wait()
  expect([await ask('select pg_advisory_unlock(42)'), await isKeyFree()]).toEqual([false, false])
  await cutHolder()
  await expect.poll(() => signal.aborted).toBe(true)
  expect(await isKeyFree()).toBe(true)
})

test('a forgotten advisory lock ends when the pool closes its idle connection', async () => {
  await openPool({ idleTimeoutMillis: 50 }).query('select pg_advisory_lock(42)')
  await expect.poll(() => isKeyFree()).toBe(true)
})

test('waiters for an advisory lock fill the pool, and those of Holdfast do not', async () => {
  const [room, pool] = [await openRoom(), openPool({ max: 3 })]
  const three = (guard) => [1, 2, 3].map(() => guard(nothing))
  const theirs = (work) => example.withTransactionLock(pool, work)
  const holder = await enter(theirs)
  const waits = three(theirs)
  await queued(2)
  expect([pool.idleCount, pool.waitingCount]).toEqual([0, 1])
  await Promise.all([holder.leave(), ...waits])

  const ours = (work) => example.withHoldfast(room.orders).transact(pool, work)
  const next = await enter(ours)
  const calls = three(ours)
  await room.queued(3)
  expect([pool.totalCount - pool.idleCount, pool.waitingCount]).toEqual([1, 0])
  await Promise.all([next.leave(), ...calls])
})

test('only code with both locks excludes the old code and the new', async () => {
  const [{ orders, others }, pool] = [await openRoom(), openPool()]
  await expectBridge(
    (await openSession()).run,
    (work) => example.withBoth(orders, pool, work),
    example.withHoldfast(others).run,
  )
})

test('a restart of the database ends its locks, and none of a cluster on it', async () => {
  // A slow machine may take longer for the restart than a node waits by default.
  const patience = { outageMs: 600_000, aloneMs: 600_000, quickStart: true }
  const store = postgres(openPool())
  await using cluster = await embed({ store, listen: { port: 0 }, onEvent: vi.fn(), ...patience })
  const lock = await cluster.lockspace('orders').acquire('order/42')
  await (await openSession()).wait()
  await server.crash()
  await expect.poll(() => isKeyFree()).toBe(true)
  expect(lock.held).toBe(true)
})
