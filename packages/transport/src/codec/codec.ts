/** The MessagePack codec for frames. It checks incoming bytes against limits before decoding them. */
import { InvariantViolation } from '@holdfast/primitives'
import { isUint8Array, messageOf } from '@holdfast/primitives/internal'
import { Decoder, Encoder, type ExtensionCodecType } from '@msgpack/msgpack'
import type { ByteReader } from './byte-reader.ts'
import type { ByteWriter } from './byte-writer.ts'
import { type CodecLimits, codecLimits } from './limits.ts'
import { sanitize } from './sanitize.ts'
import { createScanner, type RefusedReason } from './scan.ts'

/** The value of a frame, or the reason why the frame was refused. */
export type Decoded<Value> =
  | { readonly ok: true; readonly value: Value }
  | { readonly ok: false; readonly reason: RefusedReason }

/**
 * Turns plain values into bytes and back, by MessagePack.
 *
 * A value is `null`, a boolean, a finite number, a 64-bit bigint, a well-formed string or a byte string. It can
 * also be a list, or an object with text keys. A field that is `undefined` is left out. A bigint stays a bigint
 * and a number stays a number, whatever its size. U+FFFD takes the place of a lone surrogate, and of a byte order mark
 * that begins a string.
 */
export interface Codec {
  /**
   * Returns the bytes, which belong to the caller. Throws `InvariantViolation` for a value that cannot be
   * written, since that is a bug of this program. The limits are not checked here: the caller keeps to them.
   */
  encode(value: unknown): Uint8Array
  /** Takes any bytes and never throws. The result shares no memory with the frame. */
  decode(frame: Uint8Array): Decoded<unknown>
  /** Writes the value as a part of a frame: its length in bytes, and the bytes. */
  write(to: ByteWriter, value: unknown): void
  /** Reads a value that `write` has written. `undefined` when it is refused; `fault` of the reader says why. */
  read(from: ByteReader): unknown
}

/** Extensions are neither written nor read. (A `Date` would become one.) */
const NO_EXTENSIONS: ExtensionCodecType<undefined> = {
  tryToEncode: () => null,
  decode: () => undefined,
}

/** Most value blocks are empty, and new bytes are slow to make. */
const NO_BYTES = new Uint8Array()

/** Creates a codec. Each limit that is not given has its default of `CODEC_LIMITS`. */
export function createCodec(options: { readonly limits?: Partial<CodecLimits> } = {}): Codec {
  const limits = codecLimits(options.limits ?? {})
  const scan = createScanner(limits)
  // Both are used again and again for speed. The library copies an encoder or decoder that is in use.
  const encoder = new Encoder({
    extensionCodec: NO_EXTENSIONS,
    useBigInt64: true,
    ignoreUndefined: true,
    maxDepth: limits.depthMax + 1,
  })
  const decoder = new Decoder({
    extensionCodec: NO_EXTENSIONS,
    useBigInt64: true,
    maxStrLength: limits.stringBytesMax,
    maxBinLength: limits.binaryBytesMax,
    maxArrayLength: limits.arrayMax,
    maxMapLength: limits.mapMax,
    maxExtLength: 0,
  })

  const decode = (frame: Uint8Array): Decoded<unknown> => {
    const scanned = scan(frame)
    if (scanned !== 'ok' && scanned !== 'ok-with-binary') return { ok: false, reason: scanned }
    try {
      const value = decoder.decode(frame)
      return { ok: true, value: scanned === 'ok' ? value : withOwnBytes(value) }
    } catch {
      // The scan should have found every frame that the library refuses. A frame that it missed is refused
      // here.
      return { ok: false, reason: 'shape-refused' }
    }
  }

  return {
    encode: (value) => new Uint8Array(encodeShared(encoder, value, limits)),
    decode,
    write: (to, value) => to.bytes(encodeShared(encoder, value, limits)),
    read(from) {
      const bytes = from.bytes()
      if (from.fault !== undefined) return undefined
      const decoded = decode(bytes)
      if (decoded.ok) return decoded.value
      from.refuse(decoded.reason)
      return undefined
    },
  }
}

/** Returns bytes that belong to the encoder, and are valid until its next use. */
function encodeShared(encoder: Encoder, value: unknown, { depthMax }: CodecLimits): Uint8Array {
  try {
    return encoder.encodeSharedRef(sanitize(value, depthMax))
  } catch (cause) {
    throw new InvariantViolation(`only plain values are encoded: ${messageOf(cause)}`, { cause })
  }
}

/**
 * The library returns byte strings as views of the frame. A stored value block would keep the whole frame in
 * memory.
 */
function withOwnBytes(value: unknown): unknown {
  if (isUint8Array(value)) return value.length === 0 ? NO_BYTES : new Uint8Array(value)
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map(withOwnBytes)
  const fields = value as Record<string, unknown>
  for (const key in fields) {
    const field = fields[key]
    if (typeof field === 'object') fields[key] = withOwnBytes(field)
  }
  return value
}
