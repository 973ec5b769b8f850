import type { Millis } from '@holdfast/primitives'
import { isToken } from '@holdfast/primitives/internal'
import { isMillis } from './byte-writer.ts'
import type { RefusedReason } from './scan.ts'

/** For the two halves of a 64-bit value. */
const eight = new DataView(new ArrayBuffer(8))
const eightBytes = new Uint8Array(eight.buffer)
/** A list of character codes for each short length. `Buffer` is faster only for longer texts. */
const shortTexts = Array.from({ length: 25 }, (_, length) => Array.from({ length }, () => 0))

/**
 * Reads the values that a `ByteWriter` has written, from bytes of any origin. Each value has only one form, so
 * equal values are equal bytes. The reader checks a length against its limit and against the remaining bytes
 * before it creates anything.
 *
 * No method throws: `fault` has the reason why the bytes are refused. A loop may go on while bytes are `left`.
 * It has to check `fault` once before it uses any value.
 */
export class ByteReader {
  /** The first decoding error. Values read after an error are meaningless. */
  fault: RefusedReason | undefined
  /** How many bytes are left; 0 after an error. Only the reader changes it. */
  left = 0
  #bytes: Uint8Array = new Uint8Array()
  /** The same bytes as a `Buffer`, created for the first text. */
  #text: Buffer | undefined
  #end = 0

  /** Starts reading new bytes, and clears the error. */
  open(bytes: Uint8Array): void {
    this.fault = undefined
    this.#bytes = bytes
    this.#text = undefined
    this.#end = bytes.length
    this.left = bytes.length
  }

  /** Records a decoding error, and skips the remaining bytes. The first error wins. */
  refuse(reason: RefusedReason): void {
    this.fault ??= reason
    this.left = 0
  }

  /** Reads a number from 0 to 255. */
  byte(): number {
    if (this.left > 0) return this.#bytes[this.#end - this.left--] as number
    this.refuse('cut-short')
    return 0
  }

  /** Reads a varint from 0 to `max`. */
  uint(max: number = Number.MAX_SAFE_INTEGER): number {
    let value = 0
    for (let unit = 1; unit <= Number.MAX_SAFE_INTEGER; unit *= 0x80) {
      if (this.left === 0) {
        this.refuse('cut-short')
        return 0
      }
      const next = this.#bytes[this.#end - this.left--] as number
      value += (next & 0x7f) * unit
      if (next >= 0x80) continue
      // A last byte of zero adds nothing, so the number would have a shorter form.
      if (value > max || (next === 0 && unit > 1)) this.refuse('number-refused')
      return value
    }
    this.refuse('number-refused')
    return 0
  }

  /** Reads an enum value, encoded as its index in the list. */
  oneOf<Word>(choices: readonly Word[]): Word {
    return choices[this.uint(choices.length - 1)] as Word
  }

  /**
   * Reads flags as the sum of those that are set: 1, 2, 4, 8. `count` is the number of flags. Any other bit is
   * refused.
   */
  flags(count: number): number {
    return this.uint((1 << count) - 1)
  }

  /** Reads a number from 0 to 2^63 - 1, in eight bytes. */
  uint63(): bigint {
    this.#eight()
    const value = eight.getBigUint64(0)
    if (!isToken(value)) this.refuse('number-refused')
    return value
  }

  /** Reads a time in ms, in eight bytes. */
  millis(): Millis {
    this.#eight()
    const value = eight.getFloat64(0)
    if (!isMillis(value)) this.refuse('number-refused')
    return value
  }

  /** Reads a string. If it equals `guess`, returns that one and allocates nothing. */
  latin1(lengthMax: number, guess = ''): string {
    const length = this.uint()
    if (length > lengthMax) this.refuse('string-too-long')
    const start = this.#skip(length)
    if (this.fault !== undefined) return ''
    const bytes = this.#bytes
    if (length === guess.length) {
      let same = 0
      while (same < length && bytes[start + same] === guess.charCodeAt(same)) same += 1
      if (same === length) return guess
    }
    const codes = shortTexts[length]
    if (codes !== undefined) {
      for (let at = 0; at < length; at += 1) codes[at] = bytes[start + at] as number
      return String.fromCharCode(...codes)
    }
    const { buffer, byteOffset, byteLength } = bytes
    this.#text ??= Buffer.from(buffer, byteOffset, byteLength)
    return this.#text.toString('latin1', start, start + length)
  }

  /** Returns a view of the bytes, not a copy. */
  bytes(): Uint8Array {
    const length = this.uint()
    const start = this.#skip(length)
    return this.#bytes.subarray(start, this.#end - this.left)
  }

  /** Skips `length` bytes, and returns their start offset. */
  #skip(length: number): number {
    const start = this.#end - this.left
    if (length > this.left) this.refuse('cut-short')
    else this.left -= length
    return start
  }

  #eight(): void {
    const start = this.#skip(8)
    for (let index = 0; index < 8; index += 1) {
      eightBytes[index] = this.#bytes[start + index] as number
    }
  }
}
