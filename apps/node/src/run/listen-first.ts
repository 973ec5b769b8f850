import { PEER_LIMITS } from '@holdfast/driver'
import { ORDERED_PROMISE_MAX, TIMING_DEFAULT, type View } from '@holdfast/membership'
import type { Millis } from '@holdfast/primitives'
import { loopbackMarksKeptMs } from '@holdfast/transport-ws/internal'
import { takesMarks } from '../host/saved-mark.ts'
import { timingOf } from '../options/check-options.ts'
import type { NodeOptions } from '../options/options.ts'

/**
 * How long a node without a record listens before it may found a cluster. The node has two reasons to wait:
 *
 * - The node may belong to a cluster already. The members then dial it again and again, so it hears one even with
 *   `quickStart`.
 * - An earlier start of this node may have supported a member, or promised locks to a program, and no record remembers
 *   that. A node that hangs, or a client that is cut off, relies on it until it runs out. An order may have changed the
 *   timing since the options were written, so the node expects the longest one.
 *
 * A node without peers that serves only its own machine does not wait. Only saved locks outlast such a node, and a mark
 * tells of those (`saved-mark.ts`). A new container has lost the marks, and a read-only root takes none, so there the node waits all the same.
 */
export async function listenMsOf(options: NodeOptions): Promise<Millis> {
  const { peers = [], peerToken, transport, tls, quickStart = false } = options
  const isAlone = peers.length === 0 && (peerToken ?? transport ?? tls) === undefined
  if (isAlone && !(await mayMissMark(options))) return 0
  const { heartbeatMs, promiseMs, rho } = timingOf(options) ?? TIMING_DEFAULT
  if (quickStart) return Math.max(2 * PEER_LIMITS.redialMs, heartbeatMs)
  return (Math.max(promiseMs, ORDERED_PROMISE_MAX) * (1 + rho)) / (1 - rho)
}

/** True for a node that saves locks, while the folders for marks are missing, or younger than the promise of such locks. */
async function mayMissMark({ dataDir, limits, quickStart }: NodeOptions): Promise<boolean> {
  if (dataDir === undefined || limits?.restartMs === 0 || quickStart === true) return false
  return !(await takesMarks()) || (await loopbackMarksKeptMs()) < ORDERED_PROMISE_MAX
}

/**
 * The voters of the cluster that the options do not list. On an empty folder, and cut off from them, this node would
 * found a second cluster, because that looks like its very first start. Only the option `join` prevents it.
 */
export function unlistedVoters(options: NodeOptions, view: View | undefined): readonly string[] {
  const { name, peers = [], join = false } = options
  if (join || view === undefined) return []
  const listed = new Set([name, ...peers.map(({ node }) => node)])
  return view.voters.map(({ node }) => node).filter((node) => !listed.has(node))
}
