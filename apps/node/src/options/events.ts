/** The events that a node reports to its host application and its log. */
import type { PeerFact } from '@holdfast/driver/internal'
import type { Incarnation, Millis } from '@holdfast/primitives'
import type { LockMode } from '@holdfast/session/internal'
import type { PeerReachabilityEvent } from '../gateway/peer-watch.ts'
import type { SessionLifecycleEvent } from '../gateway/session-watch.ts'
import type { NodeFact } from '../machine/index.ts'

/** Who has made a call: the user, the id of the token, and the address of the connection. */
interface Actor {
  readonly user: string
  readonly tokenId: string
  readonly from?: string
}

/**
 * A node event, for the host application and for logs. Informational: the node does not depend on any
 * listener.
 */
export type NodeEvent =
  /** A new incarnation is listening and looking for its cluster. */
  | { readonly kind: 'started'; readonly address: string; readonly incarnation: Incarnation }
  /** The store has responded. `store` is the record's exact location. */
  | { readonly kind: 'store-found'; readonly store: string }
  /** `embed` runs the node, or the calls to its store, on the program's event loop instead of in a thread. */
  | { readonly kind: 'no-thread'; readonly part: 'node' | 'store'; readonly reason: string }
  /** Health and metrics are served at that address. */
  | { readonly kind: 'http-started'; readonly address: string }
  /**
   * How many locks and clients this node accepts, derived from the process's memory and file descriptor
   * limits.
   */
  | { readonly kind: 'limits'; readonly locksMax: number; readonly clientsMax: number }
  /** `memory-short`: the node refuses new locks and clients. `memory-free`: it accepts them again. */
  | {
      readonly kind: 'memory-short' | 'memory-free'
      readonly usedMiB: number
      readonly ofMiB: number
    }
  /**
   * `calls` calls have now waited 5 s at this master. `mode` and `forMs` describe the first. Each call is
   * reported once.
   */
  | {
      readonly kind: 'long-wait'
      /** The name as the command prints it. */
      readonly resource: string
      readonly mode: LockMode
      readonly forMs: Millis
      readonly calls: number
    }
  /** The node's self-check fails: see `impaired` of its status. */
  | {
      readonly kind: 'impaired'
      readonly what: string
      readonly why: string
      readonly help: string
    }
  /** That check passes again. */
  | { readonly kind: 'repaired'; readonly what: string }
  /** An event from the state machine. */
  | NodeFact
  /** A peer became unreachable, or reachable again. Emitted once per transition. */
  | PeerReachabilityEvent
  /** A low-level peer connection event. Each dial attempt emits some, so there may be several per second. */
  | { readonly kind: 'peer'; readonly fact: PeerFact }
  /** A client on a connection has opened a session, or its session has ended. */
  | SessionLifecycleEvent
  | { readonly kind: 'client-turned-away'; readonly client: string; readonly reason: string }
  /** The node has read its access file, and the rights in it apply. */
  | { readonly kind: 'access-read'; readonly file: string; readonly users: number }
  /** The access file is unreadable or invalid. The previous permissions remain in effect. */
  | { readonly kind: 'access-refused'; readonly reason: string }
  /** Every user of the machine can read or change the access file. */
  | { readonly kind: 'access-exposed'; readonly file: string }
  /** The node has refused a call, because its user lacks the right. */
  | ({
      readonly kind: 'forbidden'
      readonly call: string
      readonly lockspace?: string
      readonly reason: string
    } & Actor)
  /** With an access file: an authorized user requested a revocation, a purge or a cluster change. */
  | ({ readonly kind: 'operator-action'; readonly action: string } & Actor)
  /**
   * Programs of the same user cannot find the client token by themselves, so they need the token as an option.
   */
  | { readonly kind: 'token-not-published'; readonly reason: string }
  /** The record of this node could not be written. The node does not vote until a write succeeds. */
  | { readonly kind: 'store-failed'; readonly reason: string }
  /** One of the two copies of the record was damaged, and has been repaired from the other one. */
  | { readonly kind: 'store-repaired'; readonly reason: string }
  /** The external fence failed. */
  | { readonly kind: 'fence-failed'; readonly node: string; readonly reason: string }
  /** This incarnation has ended, and a new one follows. */
  | { readonly kind: 'restarting'; readonly reason: string }
  | { readonly kind: 'stopped'; readonly why: string; readonly reason: string }
