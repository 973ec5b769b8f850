/**
 * All options of one world, drawn from its seed. The first draw decides which kinds of faults exist at all
 * (swarm testing). So some worlds lack a kind of fault, and others have a lot of it.
 */
import type { MembershipTiming } from '@holdfast/membership'
import type { NodeLimits } from '@holdfast/node/internal/machine'
import type { Millis, NodeName } from '@holdfast/primitives'
import type { DiskBehaviour, Path } from '@holdfast/simulator/internal'
import type { FaultName } from '../base/fault-names.ts'
import type { Kind, WorkloadOptions } from '../client/behaviours/workload.ts'

/** As `connectionMs`: no connection of a client is cut at random. */
export const NO_CUTS_MS: Millis = Number.POSITIVE_INFINITY

/**
 * One fault of a world: when it begins, and how long it lasts. The random stream of the fault chooses the nodes
 * that it hits.
 */
export interface FaultWindow {
  readonly name: FaultName
  /** The start of the fault, counted from the end of the warm-up. */
  readonly atMs: Millis
  readonly lengthMs: Millis
  /** Names the random stream of the fault. So the fault stays the same when another fault is taken out. */
  readonly label: string
}

export interface NodeSetup {
  readonly name: NodeName
  /** The votes that the node requests. The nodes in `genesis` are the initial voters. */
  readonly votes: number
  readonly witness: boolean
  /** The speed of the clock: 1 - rho, 1 or 1 + rho. */
  readonly clockRate: number
  readonly clockOffsetMs: Millis
  /** The time of the first start, in virtual ms. */
  readonly startsAtMs: Millis
}

export interface ClientOptions {
  readonly name: string
  readonly clockRate: number
  readonly clockOffsetMs: Millis
  readonly kind: Kind
  /** The client's index among the clients of its kind. */
  readonly place: number
}

export interface StoreSetup {
  readonly outageMs: Millis
  readonly aloneMs: Millis
  readonly exclusiveName: boolean
  /** The maximum one-way latency to and from the store. */
  readonly latencyMs: Millis
  /** True when all nodes run on one machine, which proves their deaths. */
  readonly sharesMachine: boolean
  /** True when a cluster in another table of the database runs on that machine, too. */
  readonly hasNeighbour?: boolean
  /** True when a node restarts in its pod, which proves the death to that node alone. */
  readonly keepsPods: boolean
  /** The temporary directory of a container: new at each start, kept by its pod, or one volume for all. */
  readonly tmp: 'new' | 'kept' | 'shared'
  /** True when the nodes of that machine know that their cluster spans no other machine. */
  readonly isOnLoopback: boolean
  /** True when the store reveals failovers and copies, as PostgreSQL does. */
  readonly hasTimeline: boolean
  /** True when each node knows the store by an address of its own. */
  readonly addressesDiffer: boolean
  /** True when each start of a node has an outage time of its own: half or all of `outageMs`. */
  readonly outagesDiffer: boolean
  readonly writeLimit?: { readonly bytesPerSecond: number; readonly burstBytes: number }
}

export interface SwarmOptions {
  /** Present when a store decides the views. No node has a vote or a record then. */
  readonly store?: StoreSetup
  readonly seed: number
  readonly nodes: readonly NodeSetup[]
  readonly genesis: readonly { readonly node: NodeName; readonly votes: number }[]
  readonly tieBreaker: NodeName | undefined
  /**
   * The nodes whose records are only in memory. Such a record survives an eviction, but no other termination.
   */
  readonly inMemory: readonly NodeName[]
  /** Once the cluster exists, a node without a record is started with `join`. */
  readonly joinsLater?: true
  /** As in production, a sole initial voter bootstraps only after `init`. The script has to send that. */
  readonly needsInit?: true
  readonly timing: MembershipTiming
  /** The longest session timeout that the cluster ever has. */
  readonly timeoutMs?: Millis
  /** The script's outages are as long as the timeout tolerates, so no client asks for less. */
  readonly needsFullTimeout?: true
  /** How long a node waits before it helps to bootstrap a cluster. Default: two heartbeats. */
  readonly listenMs?: Millis
  /**
   * `restartMs` is 0 unless a script sets it, because these nodes bootstrap a cluster sooner than real ones.
   */
  readonly nodeLimits: Pick<NodeLimits, 'sessionLeaseMs' | 'drainMs'> & {
    readonly restartMs: Millis
  }
  /** True when each start of a node has a session lease of its own: half, all or twice that of `nodeLimits`. */
  readonly leasesDiffer: boolean
  /** Chunk size: how many items of a long task a lock engine processes in one turn. */
  readonly portion: number
  /** How many locks a node accepts. Default: more than any world takes. */
  readonly locksMax?: number
  /** How long a node needs to add or remove one reservation. Default 0. */
  readonly entryMs?: Millis
  /** The heap that the node of this name has for reservations. Default: any. */
  readonly smallHeap?: { readonly node: NodeName; readonly backlogBytes: number }
  /** How long a master keeps a name without locks. Default: that of the engine. */
  readonly idleMs?: Millis
  /** Beyond so many, orphans and reservations are a backlog. Default: that of the engine. */
  readonly backlogFrom?: number
  /** True when the operator has configured an external fence: see `power-switch.ts`. */
  readonly fencing: boolean
  /** After this many fencing tokens an engine asks for a new view. */
  readonly tokensPerView: number
  /** The initial era, which forms the high bits of the first fencing tokens. */
  readonly founded: number
  readonly path: Path
  readonly disk: DiskBehaviour
  /** The longest delay of a timer. */
  readonly timerLateMs: Millis
  /** How long a node works on one input. */
  readonly inputMs: Millis
  /** True when packets pass through the real codec. */
  readonly codec: boolean
  /** True when each start of a node chooses between this release and the next one. */
  readonly mixed: boolean
  /** True when each datagram is sent in its own packet. */
  readonly split: boolean
  readonly clients: readonly ClientOptions[]
  /** The longest delay in one direction between a client and its node; 0 for embedded clients. */
  readonly clientLatencyMs: Millis
  /** As in `ClientSetup`. */
  readonly connectionMs?: Millis
  /**
   * Whether all sessions of virtual clients survive a broken connection, stay within a machine, or cannot
   * fail over. Default: drawn per client.
   */
  readonly sessions?: 'outlive' | 'near' | 'fixed'
  /** With tunnels: how late each side may notice that its connection has ended. */
  readonly tunnelMs?: Millis
  readonly pingMs: Millis
  readonly workload: WorkloadOptions
  readonly warmUpMs: Millis
  readonly faultMs: Millis
  readonly coreMs: Millis
  readonly faults: readonly FaultWindow[]
  /**
   * True for a fault-free world: nothing is lost, late or broken, so an external observer can tell the order
   * of requests.
   */
  readonly calm: boolean
  /** What the faults of a script may cost a program. Default: any lock and any call. */
  readonly mayLose?: 'nothing' | 'no lock'
  /** True when each program holds one lock for long, and takes many short ones meanwhile. */
  readonly hasLeaders?: boolean
  /** All programs block their event loops: now and then, or in short steps without a rest. Default: some do either. */
  readonly blocks?: 'now and then' | 'steps'
  /** Every client notices the crash of the only node at once. `near`: most clients run on its machine. */
  readonly crashesAlone?: 'near' | 'afar'
  /** Between the starts of the only node, that of another cluster may use its port. */
  readonly sharesPort?: boolean
  /** Each program is a user of an access file, whose rights change. */
  readonly hasAccessFile?: true
  /** The programs hand locks over by tickets. Otherwise the seed decides that. */
  readonly handsOver?: true
  /** Half of the programs' jobs have `maxHoldMs`. */
  readonly limitsHolds?: true
  /** True when programs nest their calls, and most of them have `detectDeadlocks`. */
  readonly nestsCalls?: boolean
  /** The programs make long-lived tickets and markers, and the faults may or may not cost some. */
  readonly reservations?: 'kept' | 'may be lost'
  /** The hand-written script that runs instead of the drawn faults. */
  readonly schedule: string | undefined
  /** The time within which the service must come back after the faults have ended. */
  readonly boundMs: Millis
}

/** chrony's default `maxslewrate`. */
export const SLEW: number = 1 / 12
