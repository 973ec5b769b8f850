/**
 * Brings bytes from one node to another. The package has the transport contract, and the codec that turns
 * packets into frames and back. Subpaths have the link, an in-memory network and the conformance kit. Adapters,
 * such as `@holdfast/transport-ws`, bring the sockets.
 */
export { answerHello, HELLO_BYTES_MAX, helloFrame, readAnswer } from './adapter/handshake.ts'
export { createMailbox, type Mailbox } from './adapter/mailbox.ts'
export { createOpening, type Opening } from './adapter/opening.ts'
export type { Wait } from './adapter/wait.ts'
export { CODEC_LIMITS } from './codec/limits.ts'
export { createPacketCodec } from './codec/packet.ts'
export type { TransportFactory, TransportModule, TransportOption } from './custom/option.ts'
export { TransportError } from './errors.ts'
export { TRANSPORT_LIMITS, transportLimits } from './limits.ts'
export type {
  Channel,
  ChannelEvents,
  DialTarget,
  PeerIdentity,
  SendResult,
  Transport,
  TransportLimits,
} from './transport.ts'
