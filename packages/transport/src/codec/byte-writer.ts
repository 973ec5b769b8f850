import type { Millis } from '@holdfast/primitives'
import { isToken } from '@holdfast/primitives/internal'

/** The writer cuts frames out of blocks of this size, as Node.js does with its small buffers. */
const BLOCK_BYTES = 8_192
/** The longest value that is written without a length: a `uint`. */
const VALUE_BYTES_MAX = 8

/** For the two halves of a 64-bit value. */
const eight = new DataView(new ArrayBuffer(8))
const eightBytes = new Uint8Array(eight.buffer)

/**
 * Writes frames byte by byte. `ByteReader` has a method of the same name for each value.
 *
 * The writer never writes into a finished frame again, so a frame belongs to its caller. One writer serves a
 * whole process, because no other code runs between `begin` and `end`.
 */
export class ByteWriter {
  /** True when a method got a value that it cannot write exactly. `takeBack` and `begin` clear it. */
  refused = false
  #block: Buffer = Buffer.alloc(0)
  #start = 0
  #at = 0

  /** Begins a frame. Drops an earlier frame that was not ended. */
  begin(): void {
    this.#at = this.#start
    this.refused = false
  }

  /** How many bytes the frame has so far. */
  get length(): number {
    return this.#at - this.#start
  }

  /** Drops the bytes of the frame beyond that length. */
  takeBack(length: number): void {
    this.#at = this.#start + length
    this.refused = false
  }

  /** Ends the frame and returns it. The next bytes belong to another frame. */
  end(): Uint8Array {
    const frame = this.#block.subarray(this.#start, this.#at)
    this.#start = this.#at
    // A short frame that is stored somewhere keeps its whole block in memory. So a long block serves only one
    // frame.
    if (this.#block.length > BLOCK_BYTES) this.#moveToNextBlock(0)
    return frame
  }

  /** Copies the frame instead of ending it. For a few bytes that is much cheaper than the view that `end` makes. */
  copyTo(target: Uint8Array, offset: number): void {
    const block = this.#block
    for (let from = this.#start, to = offset; from < this.#at; from += 1, to += 1)
      target[to] = block[from] as number
  }

  /** Writes a number from 0 to 255. */
  byte(value: number): void {
    if (this.#at === this.#block.length) this.#moveToNextBlock(1)
    this.#block[this.#at] = value
    this.#at += 1
  }

  /**
   * Writes an integer from 0 to `max` as a varint: seven bits per byte, least significant first, with the top
   * bit set on all but the last.
   */
  uint(value: number, max: number = Number.MAX_SAFE_INTEGER): void {
    if (value < 0 || value > max || !Number.isSafeInteger(value)) {
      this.refused = true
      return
    }
    if (this.#at + VALUE_BYTES_MAX > this.#block.length) this.#moveToNextBlock(VALUE_BYTES_MAX)
    const block = this.#block
    let at = this.#at
    let rest = value
    while (rest >= 0x80) {
      block[at] = rest | 0x80
      at += 1
      rest = rest < 0x8000_0000 ? rest >>> 7 : Math.floor(rest / 0x80)
    }
    block[at] = rest
    this.#at = at + 1
  }

  /** Writes an enum value as its index in the list, a `uint`. Both sides must use the same list order. */
  oneOf<Word>(choices: readonly Word[], choice: Word): void {
    this.uint(choices.indexOf(choice))
  }

  /** Writes up to four flags, the first in the lowest bit of a byte. */
  flags(a: boolean, b = false, c = false, d = false): void {
    this.byte((a ? 1 : 0) | (b ? 2 : 0) | (c ? 4 : 0) | (d ? 8 : 0))
  }

  /** Writes a bigint from 0 to 2^63 - 1 (`isToken`) as eight big-endian bytes. */
  uint63(value: bigint): void {
    if (!isToken(value)) this.refused = true
    else eight.setBigUint64(0, value)
    this.#eight()
  }

  /** Writes a duration, 0 or more, as a big-endian IEEE 754 double. */
  millis(value: Millis): void {
    if (!isMillis(value)) this.refused = true
    eight.setFloat64(0, value)
    this.#eight()
  }

  /** Writes a Latin-1 string (U+0000 to U+00FF): its length, then one byte per character. */
  latin1(text: string, lengthMax: number): void {
    if (typeof text !== 'string' || text.length > lengthMax) {
      this.refused = true
      return
    }
    const { length } = text
    this.uint(length)
    this.#ensureCapacity(length)
    const block = this.#block
    const at = this.#at
    for (let index = 0; index < length; index += 1) {
      const character = text.charCodeAt(index)
      if (character > 0xff) this.refused = true
      block[at + index] = character
    }
    this.#at = at + length
  }

  /** Writes the number of bytes, and the bytes. */
  bytes(value: Uint8Array): void {
    this.uint(value.length)
    this.#ensureCapacity(value.length)
    this.#block.set(value, this.#at)
    this.#at += value.length
  }

  #eight(): void {
    this.#ensureCapacity(8)
    for (let index = 0; index < 8; index += 1) {
      this.#block[this.#at + index] = eightBytes[index] as number
    }
    this.#at += 8
  }

  #ensureCapacity(more: number): void {
    if (this.#at + more > this.#block.length) this.#moveToNextBlock(more)
  }

  #moveToNextBlock(more: number): void {
    const written = this.#block.subarray(this.#start, this.#at)
    const needed = written.length + more
    this.#block = Buffer.allocUnsafeSlow(Math.max(BLOCK_BYTES, 2 * needed))
    this.#block.set(written)
    this.#start = 0
    this.#at = written.length
  }
}

/** Minus zero is refused, because it would be a second form of zero. */
export function isMillis(value: number): boolean {
  return Number.isFinite(value) && value >= 0 && !Object.is(value, -0)
}
