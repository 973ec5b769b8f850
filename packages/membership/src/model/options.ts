import type { Incarnation, Millis, NodeName, Random } from '@holdfast/primitives'
import type { StoreTiming } from './store-timing.ts'
import type { MembershipTiming } from './timing.ts'

/** The oldest and the newest version of the protocol that a process speaks: see `protocol.ts`. */
export interface Protocols {
  readonly oldest: number
  readonly newest: number
}

/** The options of agreement by a store. The lengths of the oldest member hold for the whole cluster. */
export interface StoreOptions extends Partial<StoreTiming> {
  /**
   * True when a process starts only after the last one with its name has ended. The process then takes that one's seat
   * at once. Two live processes with one exclusive name may both act. Default false.
   */
  readonly exclusiveName?: boolean
}

/** What a node knows of the cluster at its start. */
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
  }
  /**
   * Present when a store decides the views instead of voters. The machine then puts out `register-request`, and stores
   * nothing on a disk. Give no `genesis`, `seeds` or votes. `listenMs` is then the wait for a lost record, by default 4 s.
   */
  readonly store?: StoreOptions
  /**
   * The first voters, the same list on each of them. All of them decide epoch 1, so two halves of the list
   * cannot found two clusters. A node outside the list only joins.
   */
  readonly genesis: readonly { readonly node: NodeName; readonly votes: number }[]
  /**
   * How long this node listens for an existing cluster before it helps to found one. If it hears a cluster that
   * counts this node in, it joins that one. The time should also outlast the promises of an earlier start that left
   * no record. Default 0, for a node that no other node can reach.
   */
  readonly listenMs?: Millis
  /**
   * The time of day at the start, in eighths of a second from any fixed day, 0 to 2^34. With it, `founded + epoch` of
   * the views rises even when all disks are lost or restored from a backup. Default: `founded` begins at 0.
   */
  readonly founded?: number
  /** The nodes that this one asks for admission. Until it hears a peer, it also tries the address in its record. */
  readonly seeds: readonly { readonly node: NodeName; readonly address: string }[]
  /**
   * The voter that wins an even split of the votes. Agreed in the first view; an order changes it later.
   */
  readonly tieBreaker?: NodeName
  /**
   * How many voters the cluster chooses at most, 1 to 32. Agreed in the first view; an order changes it
   * later. Default 5.
   */
  readonly votersMax?: number
  /**
   * The timing of a new cluster, the same on all first voters. Default `TIMING_DEFAULT`. An existing
   * cluster has agreed on a timing: a node that was given another one halts.
   */
  readonly timing?: MembershipTiming
  /** The versions of the protocol that this process speaks. Default: those of this release. */
  readonly protocols?: Protocols
  /**
   * The record that the disk returned; `undefined` when there is none yet. The process halts if the record
   * is damaged.
   */
  readonly record?: unknown
  /**
   * True when the record lives only as long as the process, so that no later start can find an old one.
   * Default false.
   */
  readonly inMemory?: boolean
  readonly random: Random
  /** A `witness` votes but has no locks. Default `member`. */
  readonly joinAs?: 'member' | 'witness'
  /**
   * True when the operator has an external fence, which must confirm that each ghost is harmless. Default
   * false.
   */
  readonly fencing?: boolean
}
