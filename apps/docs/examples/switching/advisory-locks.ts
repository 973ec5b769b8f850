// The code of from-advisory-locks.md, each call in both forms. It needs: npm install pg
import { randomUUID } from 'node:crypto'
import type { Lockspace } from 'holdfast'
import { requestAll } from 'holdfast/recipes'
import type { Pool, PoolClient } from 'pg'
import type { Work } from './any-lock.ts'

/** Stands for what an application does in its transaction. */
type Queries = (client: PoolClient) => Promise<unknown>

/** Runs the queries between `begin` and `commit`, and rolls back after an error. */
async function inTransaction(pool: Pool, queries: Queries): Promise<void> {
  const client = await pool.connect()
  try {
    await client.query('begin')
    await queries(client)
    await client.query('commit')
    client.release()
  } catch (error) {
    // The pool closes the connection, which ends the transaction even when `rollback` could not be sent.
    client.release(true)
    throw error
  }
}

/** `client` is one connection, which the caller has taken from its pool. */
export const withSession = (client: PoolClient) => ({
  async run(bill: Work) {
    await client.query('select pg_advisory_lock(42)')
    try {
      await bill()
    } finally {
      await client.query('select pg_advisory_unlock(42)')
    }
  },

  async tryOnce() {
    const { rows } = await client.query('select pg_try_advisory_lock(42) as locked')
    const isMine = rows[0].locked
    return isMine
  },

  async wait() {
    await client.query("set lock_timeout = '500ms'")
    await client.query('select pg_advisory_lock(42)')
  },

  async read(show: Work) {
    await client.query('select pg_advisory_lock_shared(42)')
    await show().finally(() => client.query('select pg_advisory_unlock_shared(42)'))
  },

  async several(merge: Work) {
    await client.query('select pg_advisory_lock(42)')
    await client.query('select pg_advisory_lock(43)')
    await merge().finally(() => client.query('select pg_advisory_unlock_all()'))
  },

  async nested(bill: Work, ship: Work) {
    await client.query('select pg_advisory_lock(42)')
    await bill()
    await client.query('select pg_advisory_lock(42)')
    await ship()
    await client.query('select pg_advisory_unlock(42), pg_advisory_unlock(42)')
  },

  hear() {
    const lost = new AbortController()
    client.on('error', (error) => lost.abort(error))
    return lost.signal
  },
})

export async function withTransactionLock(pool: Pool, addItem: Queries): Promise<void> {
  await inTransaction(pool, async (client) => {
    await client.query('select pg_advisory_xact_lock(42)')
    await addItem(client)
  })
}

export const withHoldfast = (orders: Lockspace) => ({
  async run(bill: Work) {
    await orders.request('order/42', (lock) => bill(lock.signal))
  },

  async tryOnce() {
    const lock = await orders.tryAcquire('order/42')
    const isMine = lock !== undefined
    return isMine
  },

  async wait() {
    const lock = await orders.acquire('order/42', { timeoutMs: 500 })
    return lock
  },

  async read(show: Work) {
    await orders.request('order/42', { mode: 'PR' }, (lock) => show(lock.signal))
  },

  async several(merge: Work) {
    await requestAll(orders, ['order/42', 'order/43'], ({ signal }) => merge(signal))
  },

  async nested(bill: Work, ship: Work) {
    const task = orders.as(randomUUID())
    await task.request('order/42', async () => {
      await bill()
      await task.request('order/42', { anyOrder: true }, () => ship())
    })
  },

  async transact(pool: Pool, addItem: Queries) {
    await orders.request('order/42', (lock) =>
      inTransaction(pool, async (client) => {
        const fence = 'update orders set fence = $1 where id = 42 and fence <= $1'
        const { rowCount } = await client.query(fence, [lock.token])
        if (rowCount === 0) throw new Error('a later holder has used order 42')
        await addItem(client)
      }),
    )
  },
})

export const nameOfKey = (key: number | bigint | string) => `order/${BigInt(key)}`

export async function withBoth(orders: Lockspace, pool: Pool, bill: Work): Promise<void> {
  await orders.request('order/42', { timeoutMs: 10_000 }, async (lock) => {
    const client = await pool.connect()
    try {
      await client.query('select pg_advisory_lock(42)')
      await bill(lock.signal)
    } finally {
      await client.query('select pg_advisory_unlock(42)').finally(() => client.release())
    }
  })
}
