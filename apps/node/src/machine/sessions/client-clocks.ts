import type { Membership } from '@holdfast/membership'
import type { Millis } from '@holdfast/primitives'

/** Every client allows each clock to differ from real time by this much: see `trust.ts` of the session. */
const CLIENT_RHO = 0.01

/**
 * The length that a pong tells a client, for a length of this node's clock. A client subtracts what its own
 * clock and this one may differ by, with a fixed bound. Where the cluster allows for worse clocks (`rho`), the
 * node subtracts the rest. So the client is right without knowing `rho`, even when it changes.
 */
export function lengthForClients(length: Millis, rho: number): Millis {
  return length * Math.min(1, slowest(rho) / slowest(CLIENT_RHO))
}

/** How much the rate of any clock may differ from real time. The former timing counts until no node uses it. */
export function rhoOf({ timing, view }: Membership): number {
  return Math.max(timing.rho, view?.former?.rho ?? 0)
}

/** The part of a length that the slowest clock counts while the fastest one counts all of it. */
function slowest(rho: number): number {
  return (1 - rho) / (1 + rho)
}
