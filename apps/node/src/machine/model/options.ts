/** The configuration and limits of the node's state machine, and their defaults. */
import type { EngineLimits } from '@holdfast/lock-engine/internal'
import { type MembershipOptions, ORDERED_PROMISE_MAX } from '@holdfast/membership'
import type { Millis } from '@holdfast/primitives'
import { defined } from '@holdfast/primitives/internal'

/** The limits of one node. */
export interface NodeLimits {
  /**
   * Session idle timeout, in ms. It also caps the session timeout. A session that holds locks may end sooner,
   * when the lease from its last ping expires. Default 10,000.
   */
  readonly sessionLeaseMs: Millis
  /**
   * Drain period: how long sessions get to finish during a graceful shutdown, in ms. The default follows the
   * cluster's timing: 1,750, or 583 with `fast` and 3,500 with `wan`. Only the default grows with the
   * shutdown's time limit while a program has yet to fail over.
   */
  readonly drainMs?: Millis
  /** Maximum sessions per node. Only failovers and administrators may exceed it. Default 10,000. */
  readonly sessionsMax: number
  /**
   * Maximum locks across all sessions of a node. Default 2,000,000; `createNode` derives it from the heap
   * size. Only failovers may exceed it.
   */
  readonly locksMax?: number
  /** Maximum lock calls queued while the node has no lease. Default 10,000. */
  readonly heldCallsMax: number
  /**
   * Maximum locks in a report while the node has no lease. Otherwise reports are paginated. Default 1,000.
   */
  readonly reportedLocksMax: number
}

/** What the process can bear. Failovers and administrators get the room between these and the `NodeLimits`. */
export interface HostLimits extends Pick<EngineLimits, 'locksInMemory'> {
  /** How many connections of clients may be open. Default: three times `sessionsMax`, and at least 30,000. */
  readonly channelsMax?: number
  /** The bytes of heap for tickets, markers and persistent locks. Default: no limit of this node. */
  readonly backlogBytes?: number
}

/** What only simulations set, because their clusters bootstrap sooner than real ones. */
interface SimulatedLimits {
  /** How long a restarted single node waits for its saved sessions. With 0 it saves none. Default 10,000. */
  readonly restartMs?: Millis
}

/** The configuration of one incarnation of a node. */
export interface NodeMachineOptions {
  readonly membership: MembershipOptions
  readonly limits?: Partial<NodeLimits> & HostLimits & SimulatedLimits
  /**
   * The time of the restart file, in ms since 1970: when the previous node at this address saved sessions whose leases
   * may still be valid, possibly in another record.
   */
  readonly markedAt?: number | undefined
  /** Wall-clock time, in ms since 1970. Used to compute the age of saved locks. */
  readonly timeOfDay?: number
  /** With true the cluster has neither a disk nor a store, so it refuses tickets, markers and persistent locks. */
  readonly isDiskless?: boolean
  /** The release of this node, for its status. */
  readonly release?: string
  /** A description of the membership store, for the status. */
  readonly storeName?: string | undefined
  /** Like `storeName`, with the record's exact location once the store has reported it. */
  readonly storePlace?: (() => string | undefined) | undefined
  /**
   * Derives a session id from its secret: a hash of up to 64 characters. Without it, sessions cannot fail
   * over.
   */
  readonly idOf?: (secret: string) => string
  /** As the option of the lock engine. */
  readonly hashSeed?: number
  readonly engineLimits?: Partial<EngineLimits>
}

export const NODE_LIMITS: NodeLimits = {
  sessionLeaseMs: 10_000,
  sessionsMax: 10_000,
  heldCallsMax: 10_000,
  reportedLocksMax: 1_000,
}

export function engineLimitsOf(options: NodeMachineOptions): Partial<EngineLimits> {
  const { locksMax, locksInMemory } = limitsOf(options)
  return { ...defined<Partial<EngineLimits>>({ locksMax, locksInMemory }), ...options.engineLimits }
}

/** How long the next incarnation keeps saved locks. 0 for a node that saves none. */
export function keptMsOf(options: NodeMachineOptions): Millis {
  const { seeds, inMemory = false } = options.membership
  return inMemory || seeds.length > 0 ? 0 : (options.limits?.restartMs ?? ORDERED_PROMISE_MAX)
}

export function limitsOf(options: NodeMachineOptions): NodeLimits & HostLimits {
  return { ...NODE_LIMITS, ...options.limits }
}
