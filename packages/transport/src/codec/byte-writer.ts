import type { Millis } from '@holdfast/primitives'
import { isToken } from '@holdfast/primitives/internal'

/** The writer cuts frames out of blocks of this size, as Node.js does with its small buffers. */
const BLOCK_BYTES = 8_192
/** The longest value that is written without a length: a `uint`. */
const VALUE_BYTES_MAX = 8

/**
 * Writes frames byte by byte. `ByteReader` has a method of the same name for each value.
 *
 * The writer never writes into a finished frame again, so a frame belongs to its caller. One writer serves a
 * whole process, because no other code runs between `begin` and `end`.
 */
export class ByteWriter {
  /** True when a method got a value that it cannot write exactly. `takeBack` and `begin` clear it. */
  refused = false
  /** How many bytes the frame has so far. Only the writer changes it. */
  length = 0
  #block: Buffer = Buffer.alloc(0)
  #view: DataView = new DataView(this.#block.buffer)
  #start = 0
  /** How long the frame can get in this block. */
  #room = 0

  /** Begins a frame. Drops an earlier frame that was not ended. */
  begin(): void {
    this.length = 0
    this.refused = false
  }

  /** Drops the bytes of the frame beyond that length. */
  takeBack(length: number): void {
    this.length = length
    this.refused = false
  }

  /** Ends the frame and returns it. The next bytes belong to another frame. */
  end(): Uint8Array {
    const frame = this.#block.subarray(this.#start, this.#start + this.length)
    this.#start += this.length
    this.#room -= this.length
    this.length = 0
    // A short frame that is stored somewhere keeps its whole block in memory. So a long block serves only one
    // frame.
    if (this.#block.length > BLOCK_BYTES) this.#moveToNextBlock(0)
    return frame
  }

  /** Writes a number from 0 to 255. */
  byte(value: number): void {
    if (this.length === this.#room) this.#moveToNextBlock(1)
    this.#block[this.#start + this.length++] = value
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
    if (this.length + VALUE_BYTES_MAX > this.#room) this.#moveToNextBlock(VALUE_BYTES_MAX)
    const block = this.#block
    let at = this.#start + this.length
    let rest = value
    while (rest >= 0x80) {
      block[at] = rest | 0x80
      at += 1
      rest = rest < 0x8000_0000 ? rest >>> 7 : Math.floor(rest / 0x80)
    }
    block[at] = rest
    this.length = at + 1 - this.#start
  }

  /** Writes an enum value as its index in a list of up to 128. Both sides must use the same list order. */
  oneOf<Word>(choices: readonly Word[], choice: Word): void {
    const index = choices.indexOf(choice)
    if (index < 0 || index >= 0x80) this.refused = true
    if (this.length === this.#room) this.#moveToNextBlock(1)
    this.#block[this.#start + this.length++] = index
  }

  /** Writes up to four flags, the first in the lowest bit of a byte. */
  flags(a: boolean, b = false, c = false, d = false): void {
    if (this.length === this.#room) this.#moveToNextBlock(1)
    this.#block[this.#start + this.length++] = (a ? 1 : 0) | (b ? 2 : 0) | (c ? 4 : 0) | (d ? 8 : 0)
  }

  /** Writes a bigint from 0 to 2^63 - 1 (`isToken`) as eight big-endian bytes. */
  uint63(value: bigint): void {
    if (this.length + 8 > this.#room) this.#moveToNextBlock(8)
    if (isToken(value)) this.#view.setBigUint64(this.#start + this.length, value)
    else this.refused = true
    this.length += 8
  }

  /** Writes a duration, 0 or more, as a big-endian IEEE 754 double. */
  millis(value: Millis): void {
    if (this.length + 8 > this.#room) this.#moveToNextBlock(8)
    if (isMillis(value)) this.#view.setFloat64(this.#start + this.length, value)
    else this.refused = true
    this.length += 8
  }

  /** Writes a Latin-1 string (U+0000 to U+00FF): its length, then one byte per character. */
  latin1(text: string, lengthMax: number): void {
    if (typeof text !== 'string' || text.length > lengthMax) {
      this.refused = true
      return
    }
    const { length } = text
    if (this.length + VALUE_BYTES_MAX + length > this.#room)
      this.#moveToNextBlock(VALUE_BYTES_MAX + length)
    if (length < 0x80) this.#block[this.#start + this.length++] = length
    else this.uint(length)
    const block = this.#block
    const at = this.#start + this.length
    for (let index = 0; index < length; index += 1) {
      const character = text.charCodeAt(index)
      if (character > 0xff) this.refused = true
      block[at + index] = character
    }
    this.length += length
  }

  /** Writes the number of bytes, and the bytes. */
  bytes(value: Uint8Array): void {
    this.uint(value.length)
    if (this.length + value.length > this.#room) this.#moveToNextBlock(value.length)
    this.#block.set(value, this.#start + this.length)
    this.length += value.length
  }

  #moveToNextBlock(more: number): void {
    const written = this.#block.subarray(this.#start, this.#start + this.length)
    this.#room = Math.max(BLOCK_BYTES, 2 * (this.length + more))
    this.#block = Buffer.allocUnsafeSlow(this.#room)
    this.#block.set(written)
    this.#view = new DataView(this.#block.buffer, this.#block.byteOffset)
    this.#start = 0
  }
}

/** Minus zero is refused, because it would be a second form of zero. */
export function isMillis(value: number): boolean {
  return Number.isFinite(value) && value >= 0 && !Object.is(value, -0)
}
