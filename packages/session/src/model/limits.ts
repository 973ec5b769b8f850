/** A client session's limits, their defaults, and the calculation of its ping intervals. */
import type { Instant, Millis } from '@holdfast/primitives'
import {
  type Check,
  defined,
  isShape,
  option,
  optionNamesOf,
  plainOptions,
} from '@holdfast/primitives/internal'

/** How many locks an operator can revoke at once: one lock, and those below it. */
export const REVOKED_MAX = 1_024

/** No cluster has a longer session timeout. */
export const TIMEOUT_MS_MAX: Millis = 10_000

/** A program that blocks its event loop for so long is logged, and shown to operators. */
export const LONG_BLOCK_MS: Millis = 5_000

/** The limits of one session of a client. */
export interface ClientLimits {
  /** How many calls may wait for their completion. The session refuses one more. Default 1,000,000. */
  readonly pendingCallsMax: number
  /** The ping interval of a session whose lease is short, in ms. Others ping 2.5 times as seldom. Default 400. */
  readonly pingMsMax: Millis
  /**
   * The safety margin subtracted from the session lease for undetected clock jumps, in ms. Default 50, the
   * most that the driver may miss.
   */
  readonly guardMs: Millis
  /** How long a node may take to open a session, ms. Default 5,000. */
  readonly openMs: Millis
  /** Lowers the cluster's session timeout for this session, in ms. With 0 it has only its node's lease. */
  readonly sessionTimeoutMs?: Millis
}

/** The default of each limit. */
export const CLIENT_LIMITS: ClientLimits = {
  pendingCallsMax: 1_000_000,
  pingMsMax: 400,
  guardMs: 50,
  openMs: 5_000,
}

/** The given limits, and the default for each that is absent or `undefined`. */
export function clientLimits(given: Partial<ClientLimits> = {}): ClientLimits {
  return { ...CLIENT_LIMITS, ...defined(plainOptions(given, optionNamesOf(isClientLimits))) }
}

/** Checks the limits that a program gives. */
export const isClientLimits: Check<Partial<ClientLimits>> = isShape<Partial<ClientLimits>>(
  {},
  {
    pendingCallsMax: option.limit,
    pingMsMax: option.millis,
    guardMs: option.millis,
    openMs: option.millis,
    sessionTimeoutMs: option.millis,
  },
)

/** The normal interval between a session's pings, in ms. */
export function pingInterval(
  leaseMs: Millis,
  { pingMsMax }: Pick<ClientLimits, 'pingMsMax'>,
): Millis {
  return Math.min(leaseMs / 6, pingMsMax)
}

const PING_SLOTS = 4

/**
 * When the ping after this one is due: within `intervalMs`, on a grid of the wall clock (timer coalescing).
 * Waking a node costs more than a ping, so all clients ping in a few common slots. A wrong `wallOffsetMs`
 * only loses that saving.
 */
export function nextPingAt(now: Instant, intervalMs: Millis, wallOffsetMs?: Millis): Instant {
  if (wallOffsetMs === undefined) return now + intervalMs
  const slotMs = Math.ceil(intervalMs / PING_SLOTS)
  const lateMs = Math.floor(Math.abs(now + wallOffsetMs)) % slotMs
  return now + intervalMs - (lateMs || 0)
}

/**
 * The ping interval after a pong that grants no lease, for a session that has been open for `openMs`. A
 * starting node can grant within moments, so the session retries after 10 ms at first, and then backs off.
 */
export function pingIntervalWithoutLease(openMs: Millis): Millis {
  return Math.max(10, openMs / 4)
}

/**
 * The longest ping interval for a lease of this duration. The session must detect a silent node while there
 * is still time to fail over.
 */
export function maxPingInterval(authorityMs: Millis): Millis {
  return Math.max(50, authorityMs / 5)
}
