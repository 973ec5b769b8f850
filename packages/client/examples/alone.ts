import assert from 'node:assert/strict'
import { setTimeout as delay } from 'node:timers/promises'
import { type Cluster, LockLostError, LockTimeoutError } from 'holdfast'
import { testCluster } from 'holdfast/testing'

/** The code under test. */
function bill(locks: Cluster, work: (signal: AbortSignal) => Promise<unknown>): Promise<unknown> {
  return locks.lockspace('orders').request('42', { timeoutMs: 50 }, ({ signal }) => work(signal))
}

const cluster = await testCluster()

const busy = await cluster.makeBusy('orders', '42')
await assert.rejects(
  bill(cluster, async () => 'billed'),
  LockTimeoutError,
)
await busy.unlock()

const losing = bill(cluster, (signal) =>
  Promise.all([delay(60_000, 0, { signal }), cluster.makeLost('orders', '42')]),
)
await assert.rejects(losing, LockLostError)

await cluster.close()
