/**
 * The first frames on a socket. All but the hellos are texts. The token never travels, not even under TLS.
 *
 *     dialer    holdfast.v1, or holdfast-client.v1
 *     listener  Holdfast CHALLENGE
 *     dialer    Holdfast NONCE PROOF CHALLENGE
 *     dialer    its hello
 *     listener  welcome PROOF ENDS
 *     listener  its hello
 *
 * In place of a text the listener may say `refused STATUS REASON`, with a status of HTTP.
 */
import { HELLO_BYTES_MAX } from '@holdfast/transport'
import { type FrameReader, framed } from './frames.ts'

export const WELCOME = 'welcome'
export const REFUSED = 'refused'

/** One side's part: each `yield` waits for a frame of the other side. */
export type Handshake = Generator<undefined, void, Uint8Array>

/**
 * Feeds frames to the handshake. Reading stops when it finishes, unless it has handed the reader to a
 * channel.
 */
export function runHandshake(
  reader: FrameReader,
  handshake: Handshake,
  onWrongProtocol: () => void,
): void {
  const consumer = {
    frameBytesMax: HELLO_BYTES_MAX,
    onFrame(frame: Uint8Array): void {
      if (handshake.next(frame).done === true && reader.consumer === consumer)
        reader.consumer = undefined
    },
    onBadLength: onWrongProtocol,
  }
  reader.consumer = consumer
  handshake.next()
}

export function textFrame(...parts: readonly unknown[]): Buffer {
  return framed(Buffer.from(parts.join(' '), 'latin1'))
}

export function textOf(frame: Uint8Array): string {
  return Buffer.from(frame).toString('latin1')
}
