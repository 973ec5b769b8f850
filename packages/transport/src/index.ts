/**
 * Brings bytes from one node to another. The package has the transport contract, and the codec that turns
 * packets into frames and back. Subpaths have the link, an in-memory network and the conformance kit. Adapters,
 * such as `@holdfast/transport-ws`, bring the sockets.
 */
export {
  type AnswerRead,
  answerHello,
  HELLO_BYTES_MAX,
  type HelloAnswer,
  helloFrame,
  readAnswer,
} from './adapter/handshake.ts'
export { createMailbox, type Mailbox } from './adapter/mailbox.ts'
export { createOpening, type Opening, type OpeningOptions } from './adapter/opening.ts'
export type { Wait } from './adapter/wait.ts'
export type { Decoded } from './codec/codec.ts'
export { CODEC_LIMITS, type CodecLimits } from './codec/limits.ts'
export {
  createPacketCodec,
  type Frames,
  type Packet,
  type PacketCodec,
  type PacketCodecOptions,
} from './codec/packet.ts'
export type { RefusedReason } from './codec/scan.ts'
export { TransportError, type TransportErrorCode } from './errors.ts'
export { TRANSPORT_LIMITS, transportLimits } from './limits.ts'
export type {
  Channel,
  ChannelEvents,
  DialTarget,
  PeerIdentity,
  PeerRole,
  SendResult,
  Transport,
  TransportLimits,
} from './transport.ts'
