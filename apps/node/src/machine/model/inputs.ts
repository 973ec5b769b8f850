import type { RegisterAnswer } from '@holdfast/membership'
import type { Incarnation, Millis, NodeName } from '@holdfast/primitives'
import type { SessionCall } from '@holdfast/session'
import type { LinkSegment } from '@holdfast/transport/link'

/** The sender of a packet, as the handshake of the transport has proved it. */
export interface PacketSource {
  readonly node: NodeName
  readonly incarnation: Incarnation
}

/** Everything that one node sends to another in one turn. */
export interface Packet {
  /** Membership messages. They may be lost, repeated or reordered. */
  readonly datagrams: readonly unknown[]
  /** The start of the receiver that `link` is for. A later start ignores that part. */
  readonly to?: Incarnation
  /** Lock and recovery messages. They arrive in order and exactly once. */
  readonly link?: LinkSegment
}

/** The number of a session in one incarnation. Numbers rise and are never used again. */
export type SessionNumber = number

/** What happens to a node. */
export type NodeInput =
  | RegisterAnswer
  | { readonly kind: 'tick' }
  | { readonly kind: 'packet'; readonly from: PacketSource; readonly packet: Packet }
  /** A new connection to a peer is open, so unacknowledged messages are sent again. */
  | { readonly kind: 'peer-up'; readonly peer: PacketSource }
  /**
   * An attempt to reach a peer has failed. Only the status uses it: the membership judges by the messages that
   * it hears.
   */
  | { readonly kind: 'peer-down'; readonly node: NodeName; readonly reason: string }
  /** The record with this number is on the disk. */
  | { readonly kind: 'stored'; readonly write: number; readonly timeOfDay?: number }
  | { readonly kind: 'store-failed'; readonly write: number; readonly reason: string }
  /** After a suspend or a forward step of the wall clock, leases end `lostMs` earlier. Default: at once. */
  | { readonly kind: 'clock-jumped'; readonly lostMs?: Millis }
  /**
   * The result of the last check of the process's memory. While memory is short, the node refuses new locks and
   * sessions.
   */
  | { readonly kind: 'memory'; readonly isShort: boolean }
  /** An operator asks the node to hand over its work and leave. With `permanent` it also gives up its vote. */
  | { readonly kind: 'leave'; readonly permanent?: boolean; readonly timeOfDay?: number }
  /**
   * An external fence has confirmed that this start of the node can do no harm any more. `withClients`: nor can
   * its remote clients.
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
      /** True for a program in the node's own process, which cannot reach a later start. */
      readonly isEmbedded?: boolean
    }
  | { readonly kind: 'session-call'; readonly session: SessionNumber; readonly call: SessionCall }
  /** All sessions of this user may have so many locks together. */
  | {
      readonly kind: 'session-quota'
      readonly session: SessionNumber
      readonly user: string
      readonly locksMax: number
    }
  /** Takes a session from its program, as an operator can. `detail` has the reason. */
  | { readonly kind: 'session-revoked'; readonly session: SessionNumber; readonly detail: string }
  /** These entries of a moving session's ledger will not come, because its user has lost their lockspaces. */
  | {
      readonly kind: 'locks-withheld'
      readonly session: SessionNumber
      readonly locks: readonly number[]
      readonly detail: string
    }
  /** The program has shown another token, or the access file has lost or regained its token. */
  | {
      readonly kind: 'session-token'
      readonly session: SessionNumber
      readonly tokenId: string
      readonly isRemoved: boolean
    }
  /** The node has read its access file. Files with the same users have the same digest. */
  | { readonly kind: 'access-read'; readonly digest: string }
  /** The node has ended the connection of a session, and the program may live on. */
  | { readonly kind: 'session-abandoned'; readonly session: SessionNumber }
  /** The connection of a session has ended, so its program is gone. */
  | { readonly kind: 'session-gone'; readonly session: SessionNumber }
