/**
 * Delays the bootstrap of a node that has no record.
 *
 * Invariant: a new cluster grants nothing while a lease from a forgotten predecessor may be valid. Suppose
 * all nodes restart with empty data directories while a partitioned client holds a lock. An immediate
 * bootstrap would grant that lock again within the client's lease. `quickStart` waives this protection.
 */
import { PEER_LIMITS } from '@holdfast/driver'
import { ORDERED_PROMISE_MAX, TIMING_DEFAULT, type View } from '@holdfast/membership'
import type { Millis } from '@holdfast/primitives'
import { loopbackMarksKeptMs } from '@holdfast/transport-ws/internal'
import { canWriteRestartFiles } from '../host/restart-file.ts'
import { timingOf } from '../options/check-options.ts'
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
 * A node without peers that serves only its own host does not wait. Only saved sessions outlive it, and a
 * restart file reveals those (`restart-file.ts`). It does wait in a new container, which has lost the
 * restart files, and on a read-only root, which cannot store them.
 */
export async function bootstrapDelayMs(options: NodeOptions): Promise<Millis> {
  const { peers = [], peerToken, transport, tls, quickStart = false } = options
  const isAlone = peers.length === 0 && (peerToken ?? transport ?? tls) === undefined
  if (isAlone && !(await mayMissRestartFile(options))) return 0
  const { heartbeatMs, promiseMs, rho } = timingOf(options) ?? TIMING_DEFAULT
  if (quickStart) return Math.max(2 * PEER_LIMITS.redialMs, heartbeatMs)
  return (Math.max(promiseMs, ORDERED_PROMISE_MAX) * (1 + rho)) / (1 - rho)
}

/**
 * True if the node saves locks, and the directories for restart files are missing or younger than the longest saved
 * lease.
 */
async function mayMissRestartFile({ dataDir, limits, quickStart }: NodeOptions): Promise<boolean> {
  if (dataDir === undefined || limits?.restartMs === 0 || quickStart === true) return false
  return !(await canWriteRestartFiles()) || (await loopbackMarksKeptMs()) < ORDERED_PROMISE_MAX
}

/**
 * The cluster's voters that the options do not list. With an empty data directory and partitioned from them,
 * this node would assume a first start and bootstrap a second cluster (split brain). Only the `join` option
 * prevents that.
 */
export function unlistedVoters(options: NodeOptions, view: View | undefined): readonly string[] {
  const { name, peers = [], join = false } = options
  if (join || view === undefined) return []
  const listed = new Set([name, ...peers.map(({ node }) => node)])
  return view.voters.map(({ node }) => node).filter((node) => !listed.has(node))
}
