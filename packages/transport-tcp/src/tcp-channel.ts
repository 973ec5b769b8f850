import type { Socket } from 'node:net'
import {
  type Channel,
  createMailbox,
  type SendResult,
  type TransportLimits,
} from '@holdfast/transport'
import { CLOSE_MS, createReading, placeOf } from '@holdfast/transport/internal/sockets'
import { clearTimeout, nextTick, setTimeout } from '@holdfast/transport/timers'
import { type FrameReader, framed } from './frames.ts'

/** Makes a channel from a socket whose handshake has ended. */
export function createTcpChannel(
  socket: Socket,
  reader: FrameReader,
  { frameBytesMax, queuedBytesMax }: TransportLimits,
  facts: Pick<Channel, 'remote' | 'dialed' | 'isDirect' | 'tokenName'>,
): Channel {
  const mailbox = createMailbox(queuedBytesMax)
  const reading = createReading(socket, mailbox)
  let isClosing = false
  let isFull = false

  const onWritten = (): void => {
    if (!isFull || isClosing || socket.writableLength > queuedBytesMax) return
    isFull = false
    mailbox.writable()
  }
  const end = (reason: string): void => {
    if (isClosing) return
    isClosing = true
    reader.consumer = undefined
    endSoon(socket)
    nextTick(() => mailbox.close(reason))
  }
  const close = (reason = 'closed by this side'): void => {
    reading.resume()
    end(reason)
  }
  reader.consumer = {
    frameBytesMax,
    onFrame: (frame) => void (mailbox.frame(frame) || close('too many unread frames')),
    onBadLength: (length) => close(`the other side announced a frame of ${length} bytes`),
  }
  socket.on('error', ({ message }) => end(`the connection failed: ${message}`))
  for (const event of ['end', 'close']) socket.once(event, () => end('the connection ended'))

  return {
    ...facts,
    isSecured: true,
    from: placeOf(socket),
    send(frame): SendResult {
      if (isClosing || frame.length === 0 || frame.length > frameBytesMax) return 'refused'
      const waiting = socket.writableLength + frame.length
      if (waiting > 2 * queuedBytesMax) return 'refused'
      isFull ||= waiting > queuedBytesMax
      socket.write(framed(frame), isFull ? onWritten : undefined)
      return isFull ? 'full' : 'sent'
    },
    receive: (events) => mailbox.receive(events),
    get queuedBytes(): number {
      return socket.writableLength
    },
    pause: () => void (isClosing || reading.pause()),
    resume: reading.resume,
    close,
  }
}

/** Lets the last frames leave. A peer that hangs never reads them, so this side does not wait for long. */
function endSoon(socket: Socket): void {
  if (socket.destroyed) return
  const timer = setTimeout(() => socket.destroy(), CLOSE_MS)
  socket.once('close', () => clearTimeout(timer)).end()
}
