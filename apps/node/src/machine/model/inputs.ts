/** The inputs of the node's state machine, and the packet type that nodes exchange. */
import type { RegisterAnswer } from '@holdfast/membership/internal'
import type { Incarnation, Millis, NodeName } from '@holdfast/primitives'
import type { SessionCall } from '@holdfast/session'
import type { Impairment } from '@holdfast/session/internal'
import type { LinkSegment } from '@holdfast/transport/link'

/** The sender of a packet, as authenticated by the transport handshake. */
export interface PacketSource {
  readonly node: NodeName
  readonly incarnation: Incarnation
}

/** Everything that one node sends to another in one turn. */
export interface Packet {
  /** Membership messages. They may be lost, repeated or reordered. */
  readonly datagrams: readonly unknown[]
  /** The receiver incarnation that `link` is addressed to. Any other incarnation ignores `link`. */
  readonly to?: Incarnation
  /** Lock and recovery messages. They arrive in order and exactly once. */
  readonly link?: LinkSegment
}

/** The number of a session in one incarnation. Numbers rise and are never used again. */
export type SessionNumber = number

/** What a node's own check has found. */
export type NodeImpairment = Omit<Impairment, 'node'>

/** An input to the node's state machine. */
export type NodeInput =
  | RegisterAnswer
  | { readonly kind: 'tick' }
  | { readonly kind: 'packet'; readonly from: PacketSource; readonly packet: Packet }
  /** A new connection to a peer is open, so unacknowledged messages are sent again. */
  | { readonly kind: 'peer-up'; readonly peer: PacketSource }
  /** Dialing a peer failed. Used only for status: failure detection relies on received messages. */
  | { readonly kind: 'peer-down'; readonly node: NodeName; readonly reason: string }
  /** The record write with this number is durable. */
  | { readonly kind: 'stored'; readonly write: number; readonly timeOfDay?: number }
  | { readonly kind: 'store-failed'; readonly write: number; readonly reason: string }
  /** After a suspend or a forward step of the wall clock, leases end `lostMs` earlier. Default: at once. */
  | { readonly kind: 'clock-jumped'; readonly lostMs?: Millis }
  /**
   * The result of the last check of the process's memory. While memory is short, the node refuses new locks and
   * new sessions.
   */
  | { readonly kind: 'memory'; readonly isShort: boolean }
  /** The result of a self-check. Used only for status. */
  | { readonly kind: 'checked'; readonly impairments: readonly NodeImpairment[] }
  /** With a store: the process is about to exit. The node stops, and tells its peers. */
  | {
      readonly kind: 'exit'
      /** False if nothing outside the process has relied on its lease, so that nobody waits for that. Default true. */
      readonly hadClients?: boolean | undefined
    }
  /** An operator asks the node to hand over its work and leave. With `permanent` it also gives up its vote. */
  | {
      readonly kind: 'leave'
      readonly permanent?: boolean
      /** The time limit, after which the node is stopped abruptly. */
      readonly withinMs?: number
      readonly timeOfDay?: number
    }
  /**
   * External fencing has confirmed that this incarnation is stopped. `withClients`: so are its remote
   * clients.
   */
  | {
      readonly kind: 'fenced'
      readonly node: NodeName
      readonly incarnation: Incarnation
      readonly withClients?: boolean
    }
  | { readonly kind: 'fence-failed'; readonly node: NodeName; readonly incarnation: Incarnation }
  | {
      readonly kind: 'session-opened'
      readonly session: SessionNumber
      /** The name of the program until the session introduces it. */
      readonly label: string
      /** The address of the connection. */
      readonly from?: string
      /** With an access file: who has opened the session. */
      readonly login?: { readonly user: string; readonly tokenId: string }
      /** False for a user of the access file who is no administrator. */
      readonly mayAdminister?: boolean
      /** True for an in-process client, which cannot outlive a restart of the node. */
      readonly isEmbedded?: boolean
      /** For the link of another member's embedded program: that member's incarnation. */
      readonly ofMember?: Incarnation
    }
  | { readonly kind: 'session-call'; readonly session: SessionNumber; readonly call: SessionCall }
  /** Limits the total number of locks across this user's sessions. */
  | {
      readonly kind: 'session-quota'
      readonly session: SessionNumber
      readonly user: string
      readonly locksMax: number
    }
  /** Revokes a session, as an operator can. `detail` is the reason. */
  | { readonly kind: 'session-revoked'; readonly session: SessionNumber; readonly detail: string }
  /**
   * These ledger entries of a migrating session will not be reclaimed, because its user lost access to their
   * lockspaces.
   */
  | {
      readonly kind: 'locks-withheld'
      readonly session: SessionNumber
      readonly locks: readonly number[]
      readonly detail: string
    }
  /** The client presented a different token, or its token was removed from or restored to the access file. */
  | {
      readonly kind: 'session-token'
      readonly session: SessionNumber
      readonly tokenId: string
      readonly isRemoved: boolean
    }
  /** The node has read its access file. Files with the same users have the same digest. */
  | { readonly kind: 'access-read'; readonly digest: string }
  /** The node closed a session's connection; the client may still be alive. */
  | { readonly kind: 'session-abandoned'; readonly session: SessionNumber }
  /**
   * The connection of a session has ended. `isDead`: so has its client, provably, and nobody relies on its lease. That
   * may be reported later, in a second input.
   */
  | { readonly kind: 'session-gone'; readonly session: SessionNumber; readonly isDead: boolean }
