/** Framing on a socket: a four-byte big-endian length, followed by the payload. */

const HEAD_BYTES = 4

/** The bytes to write for a frame. */
export function framed(frame: Uint8Array): Buffer {
  const bytes = Buffer.allocUnsafe(HEAD_BYTES + frame.length)
  // `writeUInt32BE` would check its arguments, which costs more than the copy.
  for (let at = 0; at < HEAD_BYTES; at += 1) bytes[at] = frame.length >>> (24 - 8 * at)
  bytes.set(frame, HEAD_BYTES)
  return bytes
}

/** Receives a socket's frames: first the handshake, then the channel. */
export interface FrameConsumer {
  readonly frameBytesMax: number
  onFrame(frame: Uint8Array): void
  /** The other side has announced an empty frame, or one that is too long. Nothing follows. */
  onBadLength(length: number): void
}

/** Parses frames from a socket's byte stream, however it is chunked. */
export class FrameReader {
  /** Receives the next frame. Without a consumer the reader drops all further bytes. */
  consumer: FrameConsumer | undefined
  /** The part of a length that has come. */
  #length = 0
  #headBytes = 0
  /** A frame of which `#filled` bytes have come. */
  #frame: Uint8Array | undefined
  #filled = 0

  /** The frames may be views of `bytes`, so the caller must not change those afterwards. */
  read(bytes: Uint8Array): void {
    let at = 0
    while (at < bytes.length && this.consumer !== undefined) {
      const { consumer } = this
      at =
        this.#headBytes < HEAD_BYTES
          ? this.#head(bytes, at, consumer)
          : this.#body(bytes, at, consumer)
    }
  }

  #head(bytes: Uint8Array, at: number, consumer: FrameConsumer): number {
    const end = Math.min(bytes.length, at + HEAD_BYTES - this.#headBytes)
    for (let next = at; next < end; next += 1)
      this.#length = this.#length * 256 + (bytes[next] as number)
    this.#headBytes += end - at
    if (
      this.#headBytes === HEAD_BYTES &&
      (this.#length === 0 || this.#length > consumer.frameBytesMax)
    ) {
      this.consumer = undefined
      consumer.onBadLength(this.#length)
    }
    return end
  }

  #body(bytes: Uint8Array, at: number, consumer: FrameConsumer): number {
    const count = Math.min(this.#length - this.#filled, bytes.length - at)
    let frame: Uint8Array = new Uint8Array(bytes.buffer, bytes.byteOffset + at, count)
    if (count < this.#length) {
      this.#frame ??= new Uint8Array(this.#length)
      this.#frame.set(frame, this.#filled)
      this.#filled += count
      if (this.#filled < this.#length) return at + count
      frame = this.#frame
    }
    this.#frame = undefined
    this.#filled = 0
    this.#length = 0
    this.#headBytes = 0
    consumer.onFrame(frame)
    return at + count
  }
}
