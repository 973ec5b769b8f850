/**
 * What only the sibling packages need. It may change with any release.
 * @module
 */

export type { AnswerRead, HelloAnswer } from './adapter/handshake.ts'
export { LastKnown } from './adapter/last-known.ts'
export type { OpeningOptions } from './adapter/opening.ts'
export { isLate, isPoolFull, runOutsidePool } from './adapter/thread-pool.ts'
export { waitByTimer } from './adapter/wait.ts'
export { ByteReader } from './codec/byte-reader.ts'
export { ByteWriter } from './codec/byte-writer.ts'
export type { Decoded } from './codec/codec.ts'
export { type Codec, createCodec } from './codec/codec.ts'
export { FrameCutter, type FrameLayout } from './codec/frame-cutter.ts'
export {
  countFields,
  createItemCodec,
  type FixedForms,
  HEAD,
  type ItemCodec,
  type ItemCodecOptions,
  ifOnly,
  readItems,
} from './codec/items.ts'
export type { CodecLimits } from './codec/limits.ts'
export { SHARED_FRAME_BYTES } from './codec/limits.ts'
export type { Frames, Packet, PacketCodec, PacketCodecOptions } from './codec/packet.ts'
export type { RefusedReason } from './codec/scan.ts'
export type { TransportCapabilities } from './conformance/fixture.ts'
export type { TransportErrorCode } from './errors.ts'
export type { MemoryNetwork, MemoryNetworkOptions } from './memory/memory-network.ts'
export type { MemoryFaults, MemoryFrame, MemoryRule } from './memory/memory-wires.ts'
export type { AdmissionLimits } from './sockets/admission.ts'
export {
  adoptHosts,
  type HostRecords,
  knownHosts,
  lookupOf,
  resolveAhead,
} from './sockets/known-hosts.ts'
export type { Refusal, RenewableTransport, TlsSettings, Tokens } from './sockets/options.ts'
export type { PeerRole } from './transport.ts'
