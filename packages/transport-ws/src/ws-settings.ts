import type { TransportLimits } from '@holdfast/transport'
import { CLOSE_MS } from '@holdfast/transport/internal/sockets'

/** The settings for both ends of a WebSocket. */
export interface SocketSettings {
  readonly perMessageDeflate: false
  readonly maxPayload: number
  readonly maxFragments: number
  readonly maxBufferedChunks: number
  readonly closeTimeout: number
  readonly skipUTF8Validation: boolean
}

/**
 * The smallest piece of a frame that TCP brings on any path (the default segment of IPv4, RFC 9293). A proxy may make a
 * fragment of each piece (RFC 6455, 5.4).
 */
const SEGMENT_BYTES_MIN = 512

/**
 * Limits for the WebSocket library. By its defaults a peer may send a frame of 100 MiB in 16,384 fragments
 * (CVE-2026-48779), and its client offers compression.
 */
export function socketSettings(limits: TransportLimits): SocketSettings {
  const piecesMax = Math.max(64, Math.ceil(limits.frameBytesMax / SEGMENT_BYTES_MIN))
  return {
    perMessageDeflate: false,
    maxPayload: limits.frameBytesMax,
    maxFragments: piecesMax,
    maxBufferedChunks: piecesMax,
    closeTimeout: CLOSE_MS,
    skipUTF8Validation: false,
  }
}
