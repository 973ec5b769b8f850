import { invariant } from '@holdfast/primitives/internal'
import type { ChannelEvents } from '../transport.ts'

/**
 * The receiving end of a channel, for adapters. It keeps events until `receive` is called, and delivers them in
 * order. `onClose` comes exactly once, and no event follows it.
 */
export interface Mailbox {
  /** Implements `Channel.receive`. */
  receive(events: ChannelEvents): void
  /**
   * Takes a frame that has arrived. `false`: the mailbox keeps too many already, so the adapter must close the
   * channel.
   */
  frame(frame: Uint8Array): boolean
  /** Reports that backpressure has cleared. */
  writable(): void
  /** Notes the end of the channel. Further calls do nothing. */
  close(reason: string): void
  /**
   * Keeps all events until `resume`. The adapter stops reading, so only frames that it has read already still
   * come.
   */
  pause(): void
  /** Delivers the queued events now. Do not call it from within `Channel.resume`. */
  resume(): void
  readonly closed: boolean
}

type Queued =
  | { readonly kind: 'frame'; readonly frame: Uint8Array }
  | { readonly kind: 'writable' }
  | { readonly kind: 'close'; readonly reason: string }

/** The memory that a queued frame needs besides its bytes. It limits the number of very short frames. */
const FRAME_OVERHEAD_BYTES = 64

/** Creates a mailbox that buffers at most this many bytes before `receive` is called. */
export function createMailbox(keptBytesMax: number): Mailbox {
  let receiver: ChannelEvents | undefined
  let queued: Queued[] = []
  let keptBytes = 0
  let paused = false
  let flushing = false
  let closed = false

  const notifyWritable = (): void => receiver?.onWritable?.()
  const deliver = (event: Queued): void => {
    if (event.kind === 'frame') receiver?.onFrame(event.frame)
    else if (event.kind === 'writable') notifyWritable()
    else receiver?.onClose(event.reason)
  }
  const isLive = (): boolean => receiver !== undefined && !paused && !flushing
  const post = (event: Queued): void => {
    if (isLive()) deliver(event)
    else queued.push(event)
  }
  /** A receiver may cause further events, which wait behind the queued ones. It may also pause. */
  const flush = (): void => {
    if (!isLive()) return
    flushing = true
    let delivered = 0
    for (; delivered < queued.length && !paused; delivered += 1)
      deliver(queued[delivered] as Queued)
    queued = queued.slice(delivered)
    flushing = false
  }
  const writable = (): void => {
    if (closed) return
    if (paused && receiver !== undefined) notifyWritable()
    else post({ kind: 'writable' })
  }

  return {
    receive(events) {
      invariant(receiver === undefined, 'receive is called once for a channel')
      receiver = events
      flush()
    },
    frame(frame) {
      if (closed) return true
      if (receiver === undefined) keptBytes += frame.length + FRAME_OVERHEAD_BYTES
      if (keptBytes > keptBytesMax) return false
      if (isLive()) receiver?.onFrame(frame)
      else queued.push({ kind: 'frame', frame })
      return true
    },
    writable,
    close(reason) {
      if (closed) return
      closed = true
      post({ kind: 'close', reason })
    },
    pause() {
      paused = true
    },
    resume() {
      paused = false
      flush()
    },
    get closed(): boolean {
      return closed
    },
  }
}
