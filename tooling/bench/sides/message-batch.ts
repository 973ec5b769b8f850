/** Messages of less than 256 bytes, with one byte for the length before each. */
const FRAME_BYTES_MAX = 65_536

/** Gathers the messages of one turn into one frame, as Holdfast does. */
export class MessageBatch {
  readonly #send: (frame: Uint8Array) => void
  #frame = Buffer.allocUnsafe(FRAME_BYTES_MAX)
  #length = 0

  constructor(send: (frame: Uint8Array) => void) {
    this.#send = send
  }

  add(message: Uint8Array): void {
    if (this.#length + 1 + message.length > FRAME_BYTES_MAX) this.#flush()
    if (this.#length === 0) queueMicrotask(() => this.#flush())
    this.#frame[this.#length] = message.length
    this.#frame.set(message, this.#length + 1)
    this.#length += 1 + message.length
  }

  #flush(): void {
    if (this.#length === 0) return
    this.#send(Uint8Array.prototype.slice.call(this.#frame, 0, this.#length))
    this.#length = 0
  }
}

export function* messagesOf(frame: Uint8Array): Generator<Uint8Array> {
  for (let at = 0; at < frame.length;) {
    const next = at + 1 + (frame[at] ?? 0)
    yield frame.subarray(at + 1, next)
    at = next
  }
}
