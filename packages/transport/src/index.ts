/**
 * Brings bytes from one node to another. The package has the transport contract, and the codec that turns
 * packets into frames and back. Subpaths have the link, an in-memory network and the conformance kit. Adapters,
 * such as `@holdfast/transport-ws`, bring the sockets.
 */
export type { AnswerRead, HelloAnswer } from './adapter/handshake.ts'
export { answerHello, HELLO_BYTES_MAX, helloFrame, readAnswer } from './adapter/handshake.ts'
export type { Mailbox } from './adapter/mailbox.ts'
export { createMailbox } from './adapter/mailbox.ts'
export type { Opening, OpeningOptions } from './adapter/opening.ts'
export { createOpening } from './adapter/opening.ts'
export type { Wait } from './adapter/wait.ts'
export { waitByTimer } from './adapter/wait.ts'
export { ByteReader } from './codec/byte-reader.ts'
export { ByteWriter } from './codec/byte-writer.ts'
export type { Codec, Decoded } from './codec/codec.ts'
export { createCodec } from './codec/codec.ts'
export type { FrameLayout } from './codec/frame-cutter.ts'
export { FrameCutter } from './codec/frame-cutter.ts'
export type { FixedForms, ItemCodec, ItemCodecOptions } from './codec/items.ts'
export { countFields, createItemCodec, HEAD, ifOnly, readItems } from './codec/items.ts'
export type { CodecLimits } from './codec/limits.ts'
export { CODEC_LIMITS, SHARED_FRAME_BYTES } from './codec/limits.ts'
export type { Frames, Packet, PacketCodec, PacketCodecOptions } from './codec/packet.ts'
export { createPacketCodec } from './codec/packet.ts'
export type { RefusedReason } from './codec/scan.ts'
export type { TransportErrorCode } from './errors.ts'
export { TransportError } from './errors.ts'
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
