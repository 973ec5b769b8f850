import type { Socket } from 'node:net'
import {
  type Channel,
  createMailbox,
  type PeerIdentity,
  type SendResult,
  type TransportLimits,
} from '@holdfast/transport'
import { createReading, placeOf, readAhead } from '@holdfast/transport/internal/sockets'
import { nextTick } from '@holdfast/transport/timers'
import type { RawData, WebSocket } from 'ws'

export interface WebSocketChannelOptions {
  readonly webSocket: WebSocket
  /** The connection under the WebSocket. */
  readonly socket: Socket
  readonly limits: TransportLimits
  readonly remote: PeerIdentity
  readonly dialed: boolean
  /** Only a dialer knows this. */
  readonly isDirect?: boolean
  /** Only a listener knows this. */
  readonly tokenName?: string | undefined
}

const GOING_AWAY = 1000
const UNSUPPORTED_DATA = 1003
const POLICY_VIOLATION = 1008
/** The first byte of an unfragmented binary message (RFC 6455, 5.2). */
const FINAL_BINARY = 0x82
/** The second byte is the length, or this value before a length of two bytes. */
const TWO_BYTE_LENGTH = 126
/** A longer message is not worth a copy. */
const SHORT_BYTES_MAX = 2_048

/** Makes a channel from a WebSocket whose handshake has ended. */
export function createWebSocketChannel(options: WebSocketChannelOptions): Channel {
  const { webSocket, socket, limits } = options
  const mailbox = createMailbox(limits.queuedBytesMax)
  const reading = createReading(webSocket, mailbox)
  let closing = false
  let full = false

  const onWritten = (): void => {
    if (!full || closing || webSocket.bufferedAmount > limits.queuedBytesMax) return
    full = false
    mailbox.writable()
  }
  const close = (code: number, reason: string): void => {
    if (closing) return
    closing = true
    reading.resume()
    webSocket.close(code)
    // A peer that hangs does not confirm the close, so this side must not wait for it.
    nextTick(() => mailbox.close(reason))
  }

  webSocket.on('message', (data: RawData, isBinary: boolean) => {
    if (closing) return
    readAhead(socket)
    if (!isBinary) close(UNSUPPORTED_DATA, 'the other side sent text')
    else if (!mailbox.frame(bytesOf(data))) close(POLICY_VIOLATION, 'too many unread frames')
  })
  // The library has begun to close the connection, and only this event tells why.
  webSocket.on('error', ({ message }) =>
    close(POLICY_VIOLATION, `the WebSocket failed: ${message}`),
  )
  webSocket.on('close', (code: number) => {
    closing = true
    mailbox.close(`the connection ended (${code})`)
  })

  return {
    remote: options.remote,
    dialed: options.dialed,
    from: placeOf(socket),
    isDirect: options.isDirect === true,
    tokenName: options.tokenName,
    isSecured: true,
    send(frame): SendResult {
      const taken = frame.length > 0 && frame.length <= limits.frameBytesMax
      if (closing || !taken || webSocket.readyState !== webSocket.OPEN) return 'refused'
      const waiting = webSocket.bufferedAmount + frame.length
      if (waiting > 2 * limits.queuedBytesMax) return 'refused'
      full ||= waiting > limits.queuedBytesMax
      if (!full) {
        if (options.dialed || frame.length > SHORT_BYTES_MAX) webSocket.send(frame)
        else socket.write(shortMessage(frame))
        return 'sent'
      }
      webSocket.send(frame, onWritten)
      return 'full'
    },
    receive: (events) => mailbox.receive(events),
    get queuedBytes(): number {
      return webSocket.bufferedAmount
    },
    pause() {
      if (!closing) reading.pause()
    },
    resume: reading.resume,
    close: (reason = 'closed by this side') => close(GOING_AWAY, reason),
  }
}

/**
 * A listener's message, which has no mask. The library would write header and payload as two chunks, at a cost that shows
 * in each grant and pong. Messages keep their order, because it queues only blobs and compressed ones.
 */
function shortMessage(frame: Uint8Array): Buffer {
  const { length } = frame
  const head = length < TWO_BYTE_LENGTH ? 2 : 4
  const bytes = Buffer.allocUnsafe(head + length)
  bytes[0] = FINAL_BINARY
  bytes[1] = Math.min(length, TWO_BYTE_LENGTH)
  if (head === 4) bytes.writeUInt16BE(length, 2)
  bytes.set(frame, head)
  return bytes
}

/** The bytes of a message. With the default binary type they are always one buffer. */
export function bytesOf(data: RawData): Uint8Array {
  if (Array.isArray(data)) return new Uint8Array(Buffer.concat(data))
  if (!ArrayBuffer.isView(data)) return new Uint8Array(data)
  return new Uint8Array(data.buffer, data.byteOffset, data.byteLength)
}
