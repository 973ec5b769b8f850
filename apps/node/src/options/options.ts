/** The public option types of `createNode`. */
import type { MembershipTiming } from '@holdfast/membership'
import type { Incarnation, NodeName } from '@holdfast/primitives'
import type { ClientLimits } from '@holdfast/session/internal'
import type { Store } from '@holdfast/store'
import type { TransportOption } from '@holdfast/transport'
import type { GatewayLimits } from '../gateway/gateway.ts'
import type { NodeLimits } from '../machine/index.ts'
import type { NodeEvent } from './events.ts'

/** Another node of the cluster. */
export interface NodePeer {
  readonly node: NodeName
  /** The address of the node, in the transport's own form. */
  readonly address: string
  /** The node's votes as an initial voter. Default 1. */
  readonly votes?: number
}

/** Options for bootstrapping or joining a cluster. */
export interface NodeEntryOptions {
  /** This node's votes. 0 makes it a non-voting member. Default 1. */
  readonly votes?: number
  /**
   * This node's share of the resources relative to the others, 0 to 10. A node with 2 keeps twice as many
   * directory entries as a node with 1. It also becomes the master of a tree after half as much use. A node with 0
   * masters nothing that another node could. Default 1.
   */
  readonly weight?: number
  /**
   * True to join an existing cluster. With false, the default, this node and `peers` are the initial voters
   * of a new one, and all must list the same set. A node with a `peerToken` and without `peers` only joins, until
   * `holdfast init` or `cluster.order('init')` tells it to create a cluster.
   */
  readonly join?: boolean
  /**
   * Bootstraps a new cluster after half a second instead of 11 s. For tests and development. The 11 s let all
   * leases expire from an earlier cluster whose data directories were lost. With `quickStart`, a stalled node
   * or partitioned client of that cluster may still hold a lock that the new cluster grants. A node with
   * existing data never waits. With `quickStart` a node without `peers` needs no `holdfast init` either, and
   * a voter needs no `dataDir`, even for tickets and markers. Default false.
   */
  readonly quickStart?: boolean
  /**
   * True for a node that only votes. It has no locks and no clients. With it, two other nodes survive the death
   * of one of them. Default false.
   */
  readonly witness?: boolean
  /**
   * The node whose side wins when a partition splits the votes evenly. Must be the same on all initial
   * voters. Used only at bootstrap; change it later with `holdfast tie-breaker`.
   */
  readonly tieBreaker?: NodeName
  /**
   * The maximum number of voters, 1 to 32, preferably odd. Must be the same on all initial voters. Used only
   * at bootstrap; change it later with `holdfast voters`. Default 5.
   */
  readonly votersMax?: number
  /**
   * The heartbeat interval, lease duration and timeouts of a new cluster. Must be the same on all initial
   * nodes. A node stops if this differs from an existing cluster's timing. Default `default`.
   */
  readonly timing?: 'default' | 'fast' | 'wan' | MembershipTiming
  /**
   * How long a new cluster keeps the locks of a silent remote client, 0 to 10,000 ms. A node stops if this
   * differs from an existing cluster's; change that with `holdfast timing`. With 0 it keeps them only for the lease
   * duration, 3 s. Default 10,000.
   */
  readonly sessionTimeoutMs?: number
}

/** The options of a cluster that agrees on its views through a store, and has no voters. */
export interface NodeStoreOptions {
  /**
   * The store, such as `postgres(url)`. The node then needs no peers, name, data directory, tokens or
   * certificates.
   */
  readonly store?: Store
  /**
   * How long the nodes keep serving while the store is unavailable and all hear each other, in ms. Also the wait
   * after all of them crash. The oldest member's value applies. Default 60,000, but a running cluster keeps a shorter one.
   */
  readonly outageMs?: number
  /**
   * The outage time while a node is dead or cut off, and of a single-node cluster, in ms. Also the wait after more
   * than half of the nodes crash. Default 10,000, or `outageMs` if that is shorter.
   */
  readonly aloneMs?: number
  /**
   * Set this if your platform starts this node only after the previous process with its `name` has exited. A
   * restart then waits 3 to 4 s instead of the outage time. Two live processes with the same exclusive name may
   * both grant locks (split brain). Default false.
   */
  readonly exclusiveName?: boolean
}

/** The options of `createNode` with a store. The name defaults to the host name plus a random suffix. */
export interface StoreNodeOptions extends Omit<NodeOptions, 'name'> {
  readonly store: Store
  readonly name?: NodeName
}

/** Authentication, authorization and TLS options for clients and peers. */
export interface NodeCredentials {
  /**
   * The access token for clients. Default: a random one, stored in `dataDir` if that is set. The node
   * publishes it where local programs of the same OS user find it.
   */
  readonly clientToken?: string
  /** The token that nodes need to connect to each other. Required with `peers`. */
  readonly peerToken?: string
  /** A second accepted client token, for rotating `clientToken`. Default: none. */
  readonly spareClientToken?: string
  /** A second accepted peer token, for rotating `peerToken`. The node itself presents only `peerToken`. */
  readonly sparePeerToken?: string
  /**
   * The path of a JSON file with users, their tokens and their rights. The node reads it again when it changes. The client
   * token and `node.connect()` keep all rights. Default: none.
   */
  readonly accessFile?: string
  /** The certificates, in PEM form. Required beyond loopback; with a store, only for remote clients. */
  readonly tls?: NodeTls
}

/** How `createNode` starts a node. Only `name` is required. */
export interface NodeOptions extends NodeEntryOptions, NodeStoreOptions, NodeCredentials {
  /** The name of this node: 1 to 64 characters of `a-z A-Z 0-9 . _ -`, unique in the cluster. */
  readonly name: NodeName
  /** The name of the cluster. Two clusters never mix, even if they share addresses. Default `holdfast`. */
  readonly cluster?: string
  /**
   * The host and port to listen on. Port 0 means any free port. Default 127.0.0.1 and port 7400. With a store the
   * default is the address from which this machine reaches the store, and any free port when 7400 is taken.
   */
  readonly listen?: { readonly host?: string; readonly port?: number }
  /** The absolute path of a Unix socket on which the node listens, too. Its address is `unix:` and the path. Default: none. */
  readonly socketPath?: string
  /** The address that others dial, if it is not the one that the node listens on. */
  readonly advertise?: string
  /** The other nodes. Default: none, for a single-node cluster. */
  readonly peers?: readonly NodePeer[]
  /**
   * The data directory, exclusive to this node. A voter that others can join needs one, except with `quickStart`.
   * Default: none, so a single node refuses tickets, markers and persistent locks, which it would lose.
   */
  readonly dataDir?: string
  /** Resource limits and timeouts. Each has a default. */
  readonly limits?: Partial<NodeLimits & GatewayLimits>
  /** Limits of the sessions that `connect()` opens. */
  readonly clientLimits?: Partial<ClientLimits>
  /**
   * A custom transport. Give a module: with a function, `embed` runs its node without a thread. Peers prove
   * `peerToken` or their key in the store; with neither, the transport must keep strangers out. Default: WebSocket
   * and framed TCP on one port.
   */
  readonly transport?: TransportOption
  /**
   * Node fencing (STONITH): stops another node for certain, for example by cutting its power, and resolves
   * with what was stopped.
   *
   * - `'node'`: the cluster still waits for that node's lease to expire, because its remote clients rely on
   *   their locks until then.
   * - `'node-and-clients'`: the cluster does not wait for that lease. Use it only if every client of
   *   that node is stopped, on any host. The session timeout still applies.
   *
   * A rejection is retried with backoff of up to 30 s. Until the call settles, the failed node's locks block
   * others and no node can join, so apply your own timeout. The leader calls it, so configure it on every
   * node. It may be called more than once for the same incarnation.
   */
  readonly fence?: (
    node: NodeName,
    incarnation: Incarnation,
    // biome-ignore lint/suspicious/noConfusingVoidType: a fence that returns nothing has stopped the node
  ) => Promise<'node' | 'node-and-clients' | void>
  /** Serves `/livez`, `/readyz` and `/metrics` over HTTP, for monitoring. Default: no port is opened. */
  readonly http?: HttpOptions
  /** Called for each event. Exceptions are not caught. */
  readonly onEvent?: (event: NodeEvent) => void
}

/** PEM-encoded TLS credentials. */
export interface NodeTls {
  /** The certificate of this node. */
  readonly cert: string
  /** The private key of the certificate. */
  readonly key: string
  /** The CA certificate. If set, every peer must present a certificate signed by it. */
  readonly ca?: string
}
export interface HttpOptions {
  /** The host to listen on. Default 127.0.0.1. The answers are no secret, and are not encrypted. */
  readonly host?: string
  /**
   * The port to listen on; 0 means any free port. Default: 100 above the port of the node, or a free port when
   * that one is taken.
   */
  readonly port?: number
}
