import { invariant } from '@holdfast/primitives/internal'

/** The limits of a frame. A frame beyond one of them is refused before anything is created from it. */
export interface CodecLimits {
  /** The length of a frame, in bytes. Default 524,288. */
  readonly frameBytesMax: number
  /** The depth of nested lists and maps. A plain value has depth 0. Default 8. */
  readonly depthMax: number
  /** The items of one list. Default 1,024. */
  readonly arrayMax: number
  /** The entries of one map. Default 64. */
  readonly mapMax: number
  /** The bytes of one key of a map, in UTF-8. Default 64. */
  readonly keyBytesMax: number
  /** The bytes of one string, in UTF-8. Default 512. */
  readonly stringBytesMax: number
  /** The bytes of one byte string. Default 4,096. */
  readonly binaryBytesMax: number
}

/**
 * The longest frame that several items share. A longer one would delay a heartbeat. Between a client and a node
 * no frame is longer.
 */
export const SHARED_FRAME_BYTES = 65_536

/** The default of each limit. */
export const CODEC_LIMITS: CodecLimits = {
  frameBytesMax: 524_288,
  depthMax: 8,
  arrayMax: 1_024,
  mapMax: 64,
  keyBytesMax: 64,
  stringBytesMax: 512,
  binaryBytesMax: 4_096,
}

export function codecLimits(given: Partial<CodecLimits>): CodecLimits {
  const limits = { ...CODEC_LIMITS, ...given }
  const sound = Object.values(limits).every((limit) => Number.isSafeInteger(limit) && limit > 0)
  invariant(sound, 'a codec limit is a whole number above 0')
  invariant(limits.depthMax <= 64, 'a codec looks into at most 64 levels')
  return limits
}
