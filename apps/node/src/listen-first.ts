import { PEER_LIMITS } from '@holdfast/driver'
import { ORDERED_PROMISE_MAX, TIMING_DEFAULT, type View } from '@holdfast/membership'
import type { Millis } from '@holdfast/primitives'
import { timingOf } from './check-options.ts'
import type { NodeOptions } from './options.ts'

/**
 * How long a node without a record listens before it may found a cluster. If a cluster counts this node in, its
 * members dial the node again and again, and one of them does so in this time. A node without peers and without
 * a token for them cannot be dialed, so it need not wait.
 *
 * A node with TLS has clients on other machines. They may not have heard of the end of an earlier start that left no
 * record, and may still trust their locks. So such a node waits until each promise of that start is over. An
 * operator may have changed the timing since the options were written, so the node expects the longest promise.
 */
export function listenMsOf(options: NodeOptions): Millis {
  const { peers = [], peerToken, transport } = options
  const { heartbeatMs, promiseMs, rho } = timingOf(options) ?? TIMING_DEFAULT
  const longestMs = Math.max(promiseMs, ORDERED_PROMISE_MAX)
  if (options.tls !== undefined) return (longestMs * (1 + rho)) / (1 - rho)
  const canBeCalled = peers.length > 0 || peerToken !== undefined || transport !== undefined
  return canBeCalled ? Math.max(2 * PEER_LIMITS.redialMs, heartbeatMs) : 0
}

/**
 * The voters without whom this node would found a cluster. Listening does not help while the node is cut off
 * from them. With an empty folder it cannot tell that from its very first start, so only `join` is safe.
 */
export function unlistedVoters(options: NodeOptions, view: View | undefined): readonly string[] {
  const { name, peers = [], join = false } = options
  if (join || view === undefined) return []
  const listed = new Set([name, ...peers.map(({ node }) => node)])
  return view.voters.map(({ node }) => node).filter((node) => !listed.has(node))
}
