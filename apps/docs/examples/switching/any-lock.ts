// The code that several of the pages for those who switch show. Each file beside this one has the code of one page.
import assert from 'node:assert/strict'
import { type Cluster, connect, handOver, type Lockspace, LockTimeoutError, redeem } from 'holdfast'
import { testCluster } from 'holdfast/testing'

/** Stands for what an application does under its lock. */
export type Work = (signal?: AbortSignal) => Promise<unknown>

export async function setUp(address: string): Promise<{ cluster: Cluster; orders: Lockspace }> {
  const cluster = await connect(address)
  const orders = cluster.lockspace('orders')
  return { cluster, orders }
}

export async function giveAway(
  orders: Lockspace,
  send: (message: string) => Promise<void>,
): Promise<void> {
  const lock = await orders.acquire('order/42')
  await send(await handOver(lock, { withinMs: 30_000 }))
}

export async function takeOver(orders: Lockspace, ticket: string, bill: Work): Promise<void> {
  await using lock = await redeem(orders, ticket)
  await bill(lock.signal)
}

export async function unitTest(billOrder: (orders: Lockspace) => Promise<unknown>): Promise<void> {
  await using cluster = await testCluster()
  await cluster.makeBusy('orders', 'order/42')
  await assert.rejects(billOrder(cluster.lockspace('orders')), LockTimeoutError)
}
