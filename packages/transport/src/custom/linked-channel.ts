/**
 * Runs a link over a channel that may lose, repeat and reorder, for the handshake and for a client's session.
 *
 *     MARK ack(6 bytes)                          an acknowledgement
 *     MARK ack(6 bytes) number(6 bytes) piece    a piece of a frame; its first byte is 1 if more follow
 *
 * Peers have their own link, so after the handshake their frames pass unchanged. None begins with `MARK`.
 */
import { Fifo } from '@holdfast/primitives/internal'
import { createMailbox, type Mailbox } from '../adapter/mailbox.ts'
import { SHARED_FRAME_BYTES } from '../codec/limits.ts'
import { createLink } from '../link/create-link.ts'
import { clearTimeout, performance, queueMicrotask, setTimeout } from '../timers.ts'
import type { Channel, SendResult, TransportLimits } from '../transport.ts'

const MARK = 0xb1
const ACK_END = 7
const HEADER_BYTES = 13
/** The link has 32 bulk pieces in flight, and those must fit into the buffer of a socket. */
const FRAME_BYTES_MAX = 4_096
const BULK_BYTES = 512
/** The memory of a queued piece besides its bytes. It keeps their number below the link's limit. */
const OVERHEAD_BYTES = 128
/** How long `close` waits for the last acknowledgement. A lost last call would leave locks until their lease ends. */
const LINGER_MS = 500

export class LinkedChannel {
  readonly #raw: Channel
  readonly #limits: TransportLimits
  readonly #mailbox: Mailbox
  readonly #link = createLink({ windowMax: 256, resendMs: 100, ackDelayMs: 5 })
  /** The size of each piece that is not acknowledged. */
  readonly #sizes = new Fifo<number>()
  #queuedBytes = 0
  #isFull = false
  #pieces: Uint8Array[] = []
  #pieceBytes = 0
  /** Gets the next whole frame. Without it, the pieces wait in the link. */
  #reader: ((frame: Uint8Array) => void) | undefined
  #hearing: PromiseWithResolvers<string | undefined> | undefined
  #closing: { readonly reason: string; readonly until: number } | undefined
  #isOver = false
  #isOfPeers = false
  #timer: NodeJS.Timeout | undefined
  #wakeAt = Infinity
  /** Resolves when the underlying channel has ended. */
  readonly ended: Promise<void>

  constructor(raw: Channel, limits: TransportLimits) {
    this.#raw = raw
    this.#limits = limits
    this.#mailbox = createMailbox(limits.queuedBytesMax)
    this.ended = new Promise((resolve) => {
      const onClose = (reason: string): void => {
        this.#isOver = true
        clearTimeout(this.#timer)
        this.#hearing?.reject(new Error(reason))
        this.#mailbox.close(reason)
        resolve()
      }
      const onWritable = (): void => {
        if (this.#isOfPeers) this.#mailbox.writable()
      }
      // `receive` delivers earlier events at once, and the caller of this constructor must hear them.
      queueMicrotask(() => raw.receive({ onFrame: (one) => this.#take(one), onWritable, onClose }))
    })
  }

  say(text: string): void {
    this.#send(Buffer.from(text))
  }

  /** The next text of the handshake; `undefined` if the dialer sends frames without one. */
  hear(): Promise<string | undefined> {
    if (this.#isOver) return Promise.reject(new Error('the channel has closed'))
    const hearing = Promise.withResolvers<string | undefined>()
    this.#hearing = hearing
    this.#reader = (frame) => {
      this.#reader = undefined
      hearing.resolve(Buffer.from(frame).toString())
    }
    this.#deliver()
    return hearing.promise
  }

  /** Ends the handshake of two peers. */
  openForPeers(): Channel {
    const raw = this.#raw
    this.#isOfPeers = true
    return Object.assign(this.#common(), {
      send: (frame: Uint8Array) => raw.send(frame),
      close: (reason?: string) => raw.close(reason),
      pause: () => raw.pause?.(),
      resume: () => raw.resume?.(),
    })
  }

  /** Ends the handshake of a client and a node. Frames then arrive in order and exactly once. */
  openForSession(tokenName?: string): Channel {
    const read = (frame: Uint8Array): void => {
      if (!this.#mailbox.frame(frame)) this.#raw.close('too many unread frames')
    }
    const resume = (): void => {
      this.#reader = read
      queueMicrotask(() => this.#deliver())
    }
    resume()
    return Object.assign(this.#common(), {
      tokenName,
      send: (frame: Uint8Array) => this.#send(frame),
      close: (reason?: string) => this.close(reason),
      pause: () => {
        this.#reader = undefined
      },
      resume,
    })
  }

  #common(): Pick<Channel, 'remote' | 'dialed' | 'from' | 'receive' | 'queuedBytes'> {
    const { remote, dialed, from } = this.#raw
    const queued = (): number => this.#queuedBytes
    return {
      ...{ remote, dialed, ...(from !== undefined && { from }) },
      receive: (events) => this.#mailbox.receive(events),
      get queuedBytes() {
        return queued()
      },
    }
  }

  close(reason = 'closed by this side'): void {
    this.#closing ??= { reason, until: performance.now() + LINGER_MS }
    queueMicrotask(() => this.#mailbox.close(reason))
    this.#flush()
  }

  #send(frame: Uint8Array): SendResult {
    const { frameBytesMax, queuedBytesMax } = this.#limits
    const isOpen = !this.#isOver && this.#closing === undefined
    const fits = frame.length > 0 && this.#queuedBytes + frame.length <= 2 * queuedBytesMax
    if (!isOpen || !fits) return 'refused'
    const step = Math.min(frameBytesMax, FRAME_BYTES_MAX) - HEADER_BYTES - 1
    for (let at = 0; at < frame.length; at += step) {
      const more = Uint8Array.of(Number(at + step < frame.length))
      const piece = Buffer.concat([more, frame.subarray(at, at + step)])
      if (!this.#link.push(0, piece, piece.length > BULK_BYTES)) return 'refused'
      this.#sizes.push(piece.length + OVERHEAD_BYTES)
      this.#queuedBytes += piece.length + OVERHEAD_BYTES
    }
    this.#flush()
    this.#isFull ||= this.#queuedBytes > queuedBytesMax
    return this.#isFull ? 'full' : 'sent'
  }

  #take(frame: Uint8Array): void {
    if (frame[0] !== MARK) {
      if (!this.#raw.dialed) this.#hearing?.resolve(undefined)
      if (!this.#mailbox.frame(frame)) this.#raw.close('too many unread frames')
      return
    }
    if (frame.length < ACK_END || frame.length > FRAME_BYTES_MAX) return
    const bytes = Buffer.from(frame.buffer, frame.byteOffset, frame.length)
    const hasPiece = frame.length > HEADER_BYTES
    const first = hasPiece ? bytes.readUIntBE(ACK_END, 6) : 1
    const messages = hasPiece ? [{ epoch: 0, message: frame.subarray(HEADER_BYTES) }] : []
    this.#link.receive({ ack: bytes.readUIntBE(1, 6), first, messages }, performance.now())
    for (; this.#sizes.length > this.#link.pending; this.#sizes.drop(1))
      this.#queuedBytes -= this.#sizes.first ?? 0
    this.#deliver()
    if (!this.#isFull || this.#queuedBytes > this.#limits.queuedBytesMax) return
    this.#isFull = false
    this.#mailbox.writable()
  }

  #deliver(): void {
    for (let next = this.#link.peek(); next && this.#reader; next = this.#link.peek()) {
      this.#link.consume()
      const piece = next.message as Uint8Array
      this.#pieceBytes += piece.length - 1
      if (this.#pieceBytes > SHARED_FRAME_BYTES) {
        this.#raw.close('a frame is too long')
        return
      }
      this.#pieces.push(piece.subarray(1))
      if (piece[0] === 1 && piece.length > 1) continue
      const frame = new Uint8Array(Buffer.concat(this.#pieces))
      this.#pieces = []
      this.#pieceBytes = 0
      this.#reader(frame)
    }
    this.#flush()
  }

  /** The link repeats a frame that the underlying channel refuses. */
  #flush(): void {
    if (this.#isOver) return
    const now = performance.now()
    const segment = this.#link.flush(now)
    if (segment?.messages.length === 0) this.#raw.send(frameOf(segment.ack, 0, undefined))
    segment?.messages.forEach(({ message }, at) => {
      this.#raw.send(frameOf(segment.ack, segment.first + at, message as Uint8Array))
    })
    const { reason, until = Infinity } = this.#closing ?? {}
    if (reason !== undefined && (this.#link.pending === 0 || now >= until)) this.#raw.close(reason)
    else this.#wakeBy(Math.min(until, this.#link.deadline() ?? Infinity), now)
  }

  #wakeBy(at: number, now: number): void {
    if (at >= this.#wakeAt) return
    clearTimeout(this.#timer)
    this.#wakeAt = at
    this.#timer = setTimeout(
      () => {
        this.#wakeAt = Infinity
        this.#flush()
      },
      Math.max(1, at - now),
    )
  }
}

function frameOf(ack: number, number: number, piece: Uint8Array | undefined): Uint8Array {
  const frame = new Uint8Array(piece ? HEADER_BYTES + piece.length : ACK_END)
  const bytes = Buffer.from(frame.buffer)
  bytes[0] = MARK
  bytes.writeUIntBE(ack, 1, 6)
  if (piece === undefined) return frame
  bytes.writeUIntBE(number, ACK_END, 6)
  frame.set(piece, HEADER_BYTES)
  return frame
}
