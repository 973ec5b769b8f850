/**
 * Delays the bootstrap of a node that has no record.
 *
 * Invariant: a new cluster grants nothing while a lease from a forgotten predecessor may be valid. Suppose
 * all nodes restart with empty data directories while a partitioned client holds a lock. An immediate
 * bootstrap would grant that lock again within the client's lease. `quickStart` waives this protection.
 */
import { PEER_LIMITS } from '@holdfast/driver'
import { ORDERED_PROMISE_MAX, TIMING_DEFAULT } from '@holdfast/membership'
import type { Millis } from '@holdfast/primitives'
import { loopbackMarksKeptMs } from '@holdfast/transport-ws/internal'
import { canWriteRestartFiles, wasAlive } from '../host/restart-file.ts'
import { admitsPeers, timingOf } from '../options/check-options.ts'
import type { NodeOptions } from '../options/options.ts'

/**
 * How long a node without a record listens before it may bootstrap a cluster. It waits for two reasons:
 *
 * - It may already belong to a cluster. The members then keep redialing it, so one reaches it even with
 *   `quickStart`.
 * - A previous incarnation may have granted leases that a stalled member or partitioned client still relies
 *   on. An admin command may have changed the timing since the options were written, so the node assumes the
 *   longest lease.
 *
 * A node that serves only its own host does not wait, if it would know of the clients of a predecessor.
 */
export async function bootstrapDelayMs(options: NodeOptions): Promise<Millis> {
  const { tls, quickStart = false } = options
  const isAlone = !admitsPeers(options) && tls === undefined
  if (isAlone && (quickStart || !(await mayMissClients(options)))) return 0
  const { heartbeatMs, promiseMs, rho } = timingOf(options) ?? TIMING_DEFAULT
  if (quickStart) return Math.max(2 * PEER_LIMITS.redialMs, heartbeatMs)
  return (Math.max(promiseMs, ORDERED_PROMISE_MAX) * (1 + rho)) / (1 - rho)
}

/**
 * A predecessor shares only a fixed address, and only the files for a port reveal its clients (`restart-file.ts`).
 * A node that saves no sessions does not rely on them. A new container has lost those files, and a read-only root
 * cannot store them.
 */
async function mayMissClients(options: NodeOptions): Promise<boolean> {
  const { listen, socketPath, dataDir } = options
  if (listen?.port === 0) return socketPath !== undefined
  if (dataDir === undefined) return true
  if (await wasAlive(listen?.port ?? 7_400)) return true
  return !(await canWriteRestartFiles()) || (await loopbackMarksKeptMs()) < ORDERED_PROMISE_MAX
}
