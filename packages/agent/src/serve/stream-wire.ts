/**
 * Carries one program's lines over streams. Bounds its share of each event loop turn, and of the agent's
 * memory.
 */
import { Socket } from 'node:net'
import type { Readable, Writable } from 'node:stream'
import { queueMicrotask, setImmediate, setTimeout } from '@holdfast/transport/timers'
import { LineReader } from './line-reader.ts'
import { createSampler, type Sampler } from './process-sampler.ts'
import type { ServedProgram, Wire } from './served-program.ts'

const LINES_PER_TURN = 128
/** A chunk that fills the reader without an end of line costs time, too. */
const BYTES_PER_TURN = 16_384
/** Backpressure begins only here, so that the pings of a program count while it reads the answers to a burst. */
const BACKPRESSURE_BYTES = 4 * 1_024 * 1_024
/** A program is stopped when it leaves more output than this unread. */
const UNREAD_BYTES_MAX = 32 * 1_024 * 1_024
/** How long the last line may wait for a program that does not read. */
const LAST_LINE_MS = 1_000

export class StreamWire implements Wire {
  /** Resolves when the agent has closed both streams. */
  readonly closed: Promise<void>
  readonly sample: Sampler = createSampler()
  readonly #closed = Promise.withResolvers<void>()
  readonly #input: Readable
  readonly #output: Writable
  readonly #reader = new LineReader()
  #program: ServedProgram | undefined
  #unwritten = ''
  /** True while buffered lines wait for a later turn, or for the output to drain. */
  #isBehind = false
  /** Set at the end of the input. Reports that end to the program's state machine. */
  #reportEnd: (() => void) | undefined

  constructor(input: Readable, output: Writable) {
    this.closed = this.#closed.promise
    this.#input = input
    this.#output = output
  }

  serve(program: ServedProgram): void {
    this.#program = program
    const input = this.#input
    // Anybody can reset a TCP connection, and Node.js may report that as an ordinary end.
    const isTcp = input instanceof Socket && (input.connecting || input.localPort !== undefined)
    // A Unix socket or a pipe is reset only when its other end is closed with unread lines.
    const isLocal = input instanceof Socket && !isTcp
    const onEnd = (isProof: boolean, detail = 'the connection has ended'): void => {
      this.#reportEnd ??= isProof
        ? () => program.onGone()
        : () => program.stop({ reason: 'connection-lost', detail })
      // The program's last unlock may carry a value, so buffered lines are handled first.
      if (!this.#isBehind) this.#reportEnd()
    }
    input.on('end', () => onEnd(!isTcp)).on('close', () => onEnd(false))
    input.on('error', ({ code, message }: NodeJS.ErrnoException) =>
      onEnd(isLocal && (code === 'ECONNRESET' || code === 'EPIPE'), message),
    )
    this.#output.on('error', () => undefined)
    this.#input.on('data', (chunk: Buffer) => {
      this.#reader.add(chunk)
      if (chunk.length > BYTES_PER_TURN) this.#resumeLater()
      else if (!this.#isBehind) this.#read()
    })
  }

  readonly #read = (): void => {
    for (let count = 0; count < LINES_PER_TURN; count += 1) {
      const line = this.#reader.next()
      if (line === undefined) {
        this.#onAllRead()
        return
      }
      if (line !== 'blank') this.#program?.onLine(line)
    }
    this.#resumeLater()
  }

  get #isCongested(): boolean {
    return this.#output.writableNeedDrain && this.#output.writableLength > BACKPRESSURE_BYTES
  }

  #onAllRead(): void {
    this.#reportEnd?.()
    const wasBehind = this.#isBehind
    this.#isBehind = false
    if (this.#isCongested) this.#resumeLater()
    else if (wasBehind) this.#input.resume()
  }

  #resumeLater(): void {
    this.#isBehind = true
    this.#input.pause()
    const resume = (): void => {
      this.#output.off('drain', resume).off('close', resume)
      setImmediate(this.#read)
    }
    if (this.#isCongested) this.#output.on('drain', resume).on('close', resume)
    else setImmediate(this.#read)
  }

  write(text: string): void {
    if (this.#unwritten === '') queueMicrotask(this.#flush)
    this.#unwritten += text
  }

  readonly #flush = (): void => {
    const text = this.#unwritten
    this.#unwritten = ''
    if (text === '' || !this.#output.writable) return
    this.#output.write(text)
    if (this.#output.writableLength <= UNREAD_BYTES_MAX) return
    this.#program?.stop({ reason: 'stalled', detail: 'this program does not read its lines' })
  }

  close(): void {
    const destroy = (): void => {
      this.#input.destroy()
      this.#output.destroy()
      this.#closed.resolve()
    }
    this.#flush()
    this.#output.end(destroy)
    setTimeout(destroy, LAST_LINE_MS).unref()
  }
}
