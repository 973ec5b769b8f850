import type { EngineLimits } from '@holdfast/lock-engine'
import type { MembershipOptions } from '@holdfast/membership'
import type { Millis } from '@holdfast/primitives'

/** The limits of one node. */
export interface NodeLimits {
  /**
   * How long a session may be silent, in ms. A session with locks ends sooner: when its program can no longer
   * trust them. Default 10,000.
   */
  readonly sessionLeaseMs: Millis
  /**
   * How long a leaving node lets its sessions finish, in ms. The default follows the timing of the cluster, so
   * that an orderly stop hands a lock on sooner than a crash: 1,750, with `fast` 583, with `wan` 3,500.
   */
  readonly drainMs?: Millis
  /**
   * How long programs keep their locks while a node restarts, in ms. Only for a node with a disk and
   * without peers. Default and maximum 10,000. With 0 the programs lose their locks when the node stops.
   */
  readonly restartMs: Millis
  /** The most sessions of one node. Default 10,000. */
  readonly sessionsMax: number
  /** The most locks of all sessions of one node. Default 2,000,000. `createNode` computes it from the heap. */
  readonly locksMax?: number
  /** How many lock calls may wait while the node may not act. Default 10,000. */
  readonly heldCallsMax: number
  /** How many locks a node reports while it may not act. Otherwise locks come in pages. Default 1,000. */
  readonly reportedLocksMax: number
}

/** What one start of a node needs to know. */
export interface NodeMachineOptions {
  readonly membership: MembershipOptions
  readonly limits?: Partial<NodeLimits>
  /** When the last node at this address saved locks that programs may still trust, perhaps in another record. In ms since 1970. */
  readonly markedAt?: number | undefined
  /** In ms since 1970. Tells the age of saved locks. */
  readonly timeOfDay?: number
  /** The release of this node, for its status. */
  readonly release?: string
  /** The store that decides the views, in words for the status. */
  readonly storeName?: string | undefined
  /** The same with the exact place of the record, once the store has told it. */
  readonly storePlace?: (() => string | undefined) | undefined
  /** Makes the id of a session from its secret: a hash of up to 64 characters. Without it no session can move. */
  readonly idOf?: (secret: string) => string
  readonly engineLimits?: Partial<EngineLimits>
}

const defaults: NodeLimits = {
  sessionLeaseMs: 10_000,
  restartMs: 10_000,
  sessionsMax: 10_000,
  heldCallsMax: 10_000,
  reportedLocksMax: 1_000,
}

export function engineLimitsOf(options: NodeMachineOptions): Partial<EngineLimits> {
  const { locksMax } = limitsOf(options)
  return { ...(locksMax === undefined ? {} : { locksMax }), ...options.engineLimits }
}

/** How long the next start of the node keeps saved locks. 0 for a node that saves none. */
export function keptMsOf(options: NodeMachineOptions): Millis {
  const { seeds, inMemory = false } = options.membership
  return inMemory || seeds.length > 0 ? 0 : limitsOf(options).restartMs
}

export function limitsOf(options: NodeMachineOptions): NodeLimits {
  return { ...defaults, ...options.limits }
}
