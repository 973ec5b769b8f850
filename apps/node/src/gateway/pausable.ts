/** Gives `pause`, `resume` and `queuedBytes` to the channel of an adapter that has none. */
import {
  type Channel,
  type ChannelEvents,
  createMailbox,
  type SendResult,
} from '@holdfast/transport'
import { queueMicrotask } from '@holdfast/transport/timers'

/** How many bytes of frames the node buffers for one paused client. */
const BUFFERED_BYTES_MAX: number = 32 * 1_024 * 1_024
/** The memory that a buffered frame needs besides its bytes. */
const FRAME_OVERHEAD_BYTES = 128
/** The assumed `queuedBytes` of a channel that reports `full`; its adapter gives no byte count. */
const FULL_BYTES = 8 * 1_024 * 1_024

/** What the gateway uses of a channel. */
export interface Pausable extends Pick<Channel, 'send' | 'receive' | 'close'> {
  readonly queuedBytes: number
  pause(): void
  resume(): void
}

/** `onFlood` is called when a paused client has sent more than the node buffers. */
export function pausable(channel: Channel, onFlood: () => void): Pausable {
  return channel.pause === undefined
    ? new BufferingChannel(channel, onFlood)
    : (channel as Pausable)
}

/** The adapter keeps reading while paused, so frames are buffered here. */
class BufferingChannel implements Pausable {
  queuedBytes = 0
  readonly #channel: Channel
  readonly #onFlood: () => void
  readonly #mailbox = createMailbox(BUFFERED_BYTES_MAX)
  #bufferedBytes = 0
  #isPaused = false

  constructor(channel: Channel, onFlood: () => void) {
    this.#channel = channel
    this.#onFlood = onFlood
  }

  send(frame: Uint8Array): SendResult {
    const result = this.#channel.send(frame)
    if (result === 'full') this.queuedBytes = FULL_BYTES
    return result
  }

  receive(events: ChannelEvents): void {
    const onWritable = (): void => {
      this.queuedBytes = 0
    }
    this.#mailbox.receive({
      onFrame: (frame) => {
        this.#bufferedBytes -= frame.length + FRAME_OVERHEAD_BYTES
        events.onFrame(frame)
      },
      onClose: (reason) => events.onClose(reason),
    })
    this.#channel.receive({
      onFrame: (frame) => {
        this.#bufferedBytes += frame.length + FRAME_OVERHEAD_BYTES
        if (this.#bufferedBytes <= BUFFERED_BYTES_MAX) this.#mailbox.frame(frame)
        else this.#onFlood()
      },
      onWritable,
      onClose: (reason) => {
        onWritable()
        this.#mailbox.close(reason)
      },
    })
  }

  pause(): void {
    this.#isPaused = true
    this.#mailbox.pause()
  }

  resume(): void {
    if (!this.#isPaused) return
    this.#isPaused = false
    queueMicrotask(() => this.#isPaused || this.#mailbox.resume())
  }

  close(reason?: string): void {
    this.#channel.close(reason)
  }
}
