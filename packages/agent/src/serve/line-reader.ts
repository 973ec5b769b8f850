/**
 * Splits a program's byte stream into lines. Buffers at most one chunk and one line, whatever the program
 * sends.
 */
import { readLine } from '../lines/read-line.ts'
import type { ProgramLine } from '../lines/types.ts'

const LINE_BYTES_MAX = 16_384
const LINE_FEED = 10
const NOTHING: Buffer = Buffer.alloc(0)
const TOO_LONG = { kind: 'wrong', reason: `a line has at most ${LINE_BYTES_MAX} bytes` } as const
const decoder = new TextDecoder('utf-8', { fatal: true })

export class LineReader {
  #bytes: Buffer = NOTHING
  /** True while the rest of a long line is dropped. */
  #isSkipping = false

  add(chunk: Buffer): void {
    this.#bytes = this.#bytes.length === 0 ? chunk : Buffer.concat([this.#bytes, chunk])
  }

  /** `undefined` when the reader needs more bytes. */
  next(): ProgramLine | 'blank' | undefined {
    const [bytes, wasSkipping] = [this.#bytes, this.#isSkipping]
    const end = bytes.indexOf(LINE_FEED)
    if (end < 0 && !wasSkipping && bytes.length <= LINE_BYTES_MAX) return undefined
    this.#bytes = end < 0 || end + 1 === bytes.length ? NOTHING : bytes.subarray(end + 1)
    this.#isSkipping = end < 0
    if (wasSkipping) return end < 0 ? undefined : 'blank'
    return end < 0 || end > LINE_BYTES_MAX ? TOO_LONG : lineOf(bytes.subarray(0, end))
  }
}

function lineOf(bytes: Buffer): ProgramLine | 'blank' {
  try {
    const text = decoder.decode(bytes)
    return text.trim() === '' ? 'blank' : readLine(text)
  } catch {
    return { kind: 'wrong', reason: 'a line must be UTF-8: give other bytes as nameHex' }
  }
}
