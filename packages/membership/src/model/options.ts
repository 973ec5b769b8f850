/** The startup configuration of the membership state machine. */
import type { Incarnation, Millis, NodeName } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'
import type { StoreTiming } from './store-timing.ts'
import type { MembershipTiming } from './timing.ts'

/** The oldest and the newest version of the protocol that a process speaks: see `protocol.ts`. */
export interface Protocols {
  readonly oldest: number
  readonly newest: number
}

/** Options for agreement through a store. The oldest member's durations apply to the whole cluster. */
export interface StoreOptions extends Partial<StoreTiming> {
  /**
   * True when a process starts only after the previous one with its name has exited. It then takes over that
   * member slot within seconds. Two live processes with the same exclusive name may both act. Default false.
   */
  readonly exclusiveName?: boolean
  /**
   * False if no other program is meant to connect to this process, or to any earlier one of its cluster. It then expects
   * no extended session lease behind a record that is missing, or that may be a backup. Default true.
   */
  readonly servesClients?: boolean
}

/** A node's membership configuration at startup. */
export interface MembershipOptions {
  /** The operator's name for the cluster. Messages of a cluster with another name are ignored. */
  readonly cluster: string
  readonly self: {
    readonly node: NodeName
    readonly incarnation: Incarnation
    readonly address: string
    /** How many votes this node may have. 0 is a member without a vote, which needs no disk. */
    readonly votes: number
    /**
     * How large a share of the work of the layer above this node asks for, 0 to 10. A node with 2 asks for
     * twice as much as a node with 1. Default 1.
     */
    readonly weight?: number
    /** What the views say about this member, until the input `publish`. At most 512 UTF-16 units. */
    readonly data?: string
  }
  /**
   * Present when a store decides the views instead of voters. The state machine then emits
   * `register-request`, and writes nothing to disk. Give no `genesis`, `seeds` or votes. `listenMs` is then
   * the wait for a lost record, by default 4 s.
   */
  readonly store?: StoreOptions
  /**
   * The initial voters, the same list on each of them. They decide epoch 1 unanimously, so two halves of the
   * list cannot bootstrap two clusters. A node outside the list only joins.
   */
  readonly genesis: readonly { readonly node: NodeName; readonly votes: number }[]
  /**
   * With true, a node that is alone in `genesis` bootstraps only after the admin command `init`, and else only joins.
   * Set it whenever other nodes can join: an empty disk may be the lost one of a grown cluster. Default false.
   */
  readonly needsInit?: boolean
  /**
   * How long this node listens for an existing cluster before it takes part in a bootstrap. If it finds a
   * cluster that lists it, it joins that one. The time should also outlast the leases granted by an earlier
   * incarnation that left no record. Default 0, for a node that no other node can reach.
   */
  readonly listenMs?: Millis
  /**
   * The wall clock at startup, in eighths of a second since any fixed date, 0 to 2^34. It keeps
   * `founded + epoch` increasing even when all disks are lost or restored from a backup. Default: `founded`
   * starts at 0.
   */
  readonly founded?: number
  /**
   * The nodes to which this one sends join requests. Until a peer responds, the peer's address in the record
   * is tried too.
   */
  readonly seeds: readonly { readonly node: NodeName; readonly address: string }[]
  /**
   * The voter whose side wins an even split of the votes. Agreed in the first view; an admin command changes
   * it later.
   */
  readonly tieBreaker?: NodeName
  /**
   * The maximum number of voters, 1 to 32. Agreed in the first view; an admin command changes it later.
   * Default 5.
   */
  readonly votersMax?: number
  /**
   * The timing of a new cluster, the same on all initial voters. Default `TIMING_DEFAULT`. A node halts if it
   * is given a timing that differs from its existing cluster's.
   */
  readonly timing?: MembershipTiming
  /** Overrides that field of `timing`. If neither gives it, a node accepts the session timeout of its cluster. */
  readonly sessionTimeoutMs?: Millis
  /** The session timeout of a new cluster if none is given. An existing cluster keeps its own. Default 0. */
  readonly defaultSessionTimeoutMs?: Millis
  /** The versions of the protocol that this process speaks. Default: those of this release. */
  readonly protocols?: Protocols
  /**
   * The record that the disk returned; `undefined` when there is none yet. The process halts if the record
   * is damaged.
   */
  readonly record?: unknown
  /**
   * True when the record is kept only in memory, so that no later incarnation can find an old one. Default
   * false.
   */
  readonly inMemory?: boolean
  readonly random: Random
  /** A `witness` votes but has no locks. Default `member`. */
  readonly joinAs?: 'member' | 'witness'
  /** True when an external fence must confirm that each evicted member is harmless. Default false. */
  readonly fencing?: boolean
}
