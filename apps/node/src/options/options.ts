import type { MembershipTiming } from '@holdfast/membership'
import type { Incarnation, NodeName } from '@holdfast/primitives'
import type { ClientLimits } from '@holdfast/session'
import type { Store } from '@holdfast/store'
import type { PeerIdentity, Transport } from '@holdfast/transport'
import type { GatewayLimits } from '../gateway/gateway.ts'
import type { NodeLimits } from '../machine/index.ts'
import type { NodeEvent } from './events.ts'

/** Another node of the cluster. */
export interface NodePeer {
  readonly node: NodeName
  /** The address of the node, in the transport's own form. */
  readonly address: string
  /** The node's votes as one of the first voters. Default 1. */
  readonly votes?: number
}

/** The options that count when a node founds a cluster, or joins one. */
export interface NodeEntryOptions {
  /** The votes of this node. A member with 0 votes has no part in decisions. Default 1. */
  readonly votes?: number
  /**
   * This node's share of the resources relative to the others, 0 to 10. A node with 2 keeps twice as many
   * directory entries as a node with 1. It also becomes the master of a tree after half as much use. A node with 0
   * masters nothing that another node could. Default 1.
   */
  readonly weight?: number
  /**
   * True when the cluster exists already and this node joins it. With false, the default, this node and `peers`
   * are the first voters. All of them must name the same ones.
   */
  readonly join?: boolean
  /**
   * True lets a new cluster begin after half a second instead of 11 s. For tests and development. In the 11 s,
   * all locks of an earlier cluster run out whose folders were lost. With `quickStart`, a hung node or a cut-off
   * client of that cluster can still hold a lock that the new cluster grants. A node that has
   * its folder never waits, nor does a node without `peerToken`, `tls` and `transport`. Default false.
   */
  readonly quickStart?: boolean
  /**
   * True for a node that only votes. It has no locks and no clients. With it, two other nodes survive the death
   * of one of them. Default false.
   */
  readonly witness?: boolean
  /**
   * The node that wins an even split of the votes, the same on every first voter. Only a new cluster uses this
   * option: later `holdfast tie-breaker` changes it.
   */
  readonly tieBreaker?: NodeName
  /**
   * How many voters the cluster chooses at most, 1 to 32, best an odd number. The same on every first voter.
   * Only a new cluster uses this option: later `holdfast voters` changes it. Default 5.
   */
  readonly votersMax?: number
  /**
   * The timing of a new cluster, the same on all its first nodes. An existing cluster has a timing already: a
   * node that was given another one stops. Default `default`.
   */
  readonly timing?: 'default' | 'fast' | 'wan' | MembershipTiming
}

/** The options of a cluster that agrees on its views through a store, and has no voters. */
export interface NodeStoreOptions {
  /** The store, such as `postgres(pool)`. The node then needs no peers, name, folder, tokens or certificates. */
  readonly store?: Store
  /**
   * How long the nodes go on while the store is away, in ms. It is also the wait after a crash of more than half of
   * them. The value of the oldest member holds. Default 60,000.
   */
  readonly outageMs?: number
  /** The same while a node is the only member. Default 10,000, or `outageMs` if that is shorter. */
  readonly aloneMs?: number
  /**
   * True when your platform starts this node only after the last process with its `name` has ended. A restart then
   * waits for 3 s, and not for the outage time. Two live processes with one exclusive name may both grant. Default false.
   */
  readonly exclusiveName?: boolean
}

/** How `createNode` starts a node on a store. The name is that of the machine by default, with a random ending. */
export interface StoreNodeOptions extends Omit<NodeOptions, 'name'> {
  readonly store: Store
  readonly name?: NodeName
}

/** The options that count when a client or another node connects. */
export interface NodeCredentials {
  /**
   * The token that clients need. Default: a random one. The node keeps it in `dataDir` if there is one, and
   * leaves it where programs of the same user on this machine find it.
   */
  readonly clientToken?: string
  /** The token that nodes need to connect to each other. Required with `peers`. */
  readonly peerToken?: string
  /** A second token that the node accepts from clients, while an operator changes `clientToken`. Default: none. */
  readonly spareClientToken?: string
  /** The same for `peerToken`. The node shows only `peerToken` to others. */
  readonly sparePeerToken?: string
  /**
   * The path of a JSON file with users, their tokens and their rights. The node reads it again when it changes. The client
   * token and `node.connect()` keep all rights. Not possible with `transport`. Default: none.
   */
  readonly accessFile?: string
  /** The certificates, in PEM form. Required to listen on any other address than loopback. */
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
  /** The other nodes. Default: none, for a cluster of one. */
  readonly peers?: readonly NodePeer[]
  /** The data folder, for this node alone. Default: none, and then a restart counts as a lost disk. */
  readonly dataDir?: string
  /** What the node keeps at most. Each limit has its default. */
  readonly limits?: Partial<NodeLimits & GatewayLimits>
  /** Limits of the sessions that `connect()` opens. */
  readonly clientLimits?: Partial<ClientLimits>
  /** Creates the transport for each start of this node. Default: WebSockets and plain frames, on one port. */
  readonly transport?: (identity: PeerIdentity) => Transport
  /**
   * Stops another node for certain, for example with a power switch, and resolves with what it has stopped.
   *
   * - `'node'`: the cluster still waits until its support for that node has run out, because its remote
   *   clients trust their locks until then.
   * - `'node-and-clients'`: the cluster grants the locks again at once. Use it only if every client of that
   *   node is stopped, on whatever machine.
   *
   * After a rejection it is called again, with pauses that grow to 30 s. Until it settles, the dead node's
   * locks block others, and no node can join. So set a time limit of your own. The leader calls it, so give it
   * to every node. It may be called more than once for the same start.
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

/** Texts in the format PEM. */
export interface NodeTls {
  /** The certificate of this node. */
  readonly cert: string
  /** The private key of the certificate. */
  readonly key: string
  /** The authority that signs the certificates. With it, each other node needs a certificate of this authority. */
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
