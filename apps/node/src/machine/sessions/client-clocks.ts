/**
 * Corrects session leases for clock drift. A lease must expire on the slowest permitted client clock before
 * it does on the fastest node clock, or the node could free a lock that is still in use.
 */
import type { Membership } from '@holdfast/membership'
import type { Millis } from '@holdfast/primitives'

/** The maximum clock drift that every client assumes when `@holdfast/session` computes its lease validity. */
const CLIENT_RHO = 0.01

/**
 * Shortens the lease in a pong if the cluster allows more clock drift (`rho`) than the client's 1 %. The
 * client subtracts its own share, so it never needs to know `rho`, even when an operator changes it.
 */
export function shortenForDrift(leaseMs: Millis, rho: number): Millis {
  return leaseMs * Math.min(1, slowToFastRatio(rho) / slowToFastRatio(CLIENT_RHO))
}

/** The longest that a duration on a client's clock can last on a node's. */
export function lengthenForDrift(ms: Millis, rho: number): Millis {
  return ms / slowToFastRatio(Math.max(rho, CLIENT_RHO))
}

/** The clock drift that the cluster allows. After a change of the timing, the previous one counts until no node uses it. */
export function clockDriftOf({ timing, view }: Membership): number {
  return Math.max(timing.rho, view?.former?.rho ?? 0)
}

/** The rate of the slowest clock, divided by that of the fastest. */
function slowToFastRatio(rho: number): number {
  return (1 - rho) / (1 + rho)
}
