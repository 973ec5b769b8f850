import type { NodeName } from '@holdfast/primitives'
import type { PeerIdentity, Transport } from '@holdfast/transport'
import type { Packet, PacketCodec } from '@holdfast/transport/internal'
import type { Clock } from './clock.ts'
import type { PeerLimits } from './peer-limits.ts'

/** An event of a peer's channels, for logs and counters. */
export type PeerFact =
  | { readonly kind: 'channel-opened'; readonly node: NodeName; readonly dialed: boolean }
  | { readonly kind: 'channel-closed'; readonly node: NodeName; readonly reason: string }
  | { readonly kind: 'dial-failed'; readonly node: NodeName; readonly reason: string }
  | { readonly kind: 'silent'; readonly node: NodeName }
  /** A frame that no honest peer sends. Its channel was closed. */
  | { readonly kind: 'bad-frame'; readonly node: NodeName; readonly reason: string }
  /** Frames that could not be sent. The layers above retransmit what matters. */
  | { readonly kind: 'dropped'; readonly node: NodeName; readonly frames: number }
  /**
   * A message that is longer than a frame. A link would send it again and again, so the owner of the link must
   * give it up.
   */
  | { readonly kind: 'oversized'; readonly node: NodeName; readonly message: unknown }

/** The transport and callbacks of a peer directory. */
export interface PeerDirectoryOptions {
  readonly transport: Transport
  readonly clock: Clock
  readonly codec: PacketCodec
  /** Gets each packet of a peer. */
  readonly onPacket: (from: PeerIdentity, packet: Packet) => void
  /** A new channel to this peer process is open: retransmit its unacknowledged messages. */
  readonly onUp: (peer: PeerIdentity) => void
  /** Receives each channel event. Default: they are ignored. */
  readonly observe?: (fact: PeerFact) => void
  readonly limits?: Partial<PeerLimits>
}
