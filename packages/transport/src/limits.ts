import { invariant } from '@holdfast/primitives/internal'
import { CODEC_LIMITS } from './codec/limits.ts'
import type { TransportLimits } from './transport.ts'

/** The default limits of a transport. */
export const TRANSPORT_LIMITS: TransportLimits = {
  frameBytesMax: CODEC_LIMITS.frameBytesMax,
  queuedBytesMax: 8 * 1_024 * 1_024,
  handshakeMs: 3_000,
}

/** The given limits, with defaults for the others. For adapters. */
export function transportLimits(given: Partial<TransportLimits> = {}): TransportLimits {
  const limits = { ...TRANSPORT_LIMITS, ...given }
  invariant(limits.frameBytesMax >= 1_024, 'a transport carries frames of at least 1,024 bytes')
  invariant(limits.queuedBytesMax > 0, 'a transport lets some bytes wait')
  invariant(limits.handshakeMs > 0, 'a handshake takes some time')
  return limits
}
