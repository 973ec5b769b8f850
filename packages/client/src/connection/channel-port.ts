/**
 * Implements `SessionPort` over a transport channel: encodes and batches calls to the node, and decodes its
 * events.
 */
import type { SessionCall } from '@holdfast/session'
import type { SessionPort, SessionPortEvents } from '@holdfast/session/internal'
import {
  createCallWriter,
  createEventReader,
  PeerVersion,
  type WireOptions,
} from '@holdfast/session/wire'
import type { Channel } from '@holdfast/transport'
import { setImmediate } from '@holdfast/transport/timers'

/** How many calls the port writes before it checks again whether the channel is full. */
const CALLS_AT_ONCE = 1_024
/**
 * When a program makes this many calls in one turn, they are flushed early, so the node works while the
 * program makes the rest. Each further batch of the turn is twice as large, because each costs a write.
 */
const FIRST_BATCH_SIZE = 48
/**
 * After a turn with this many calls, the next write waits until the event loop has read all sockets: their
 * answers trigger more calls.
 */
const BUSY_CALLS = 4
/** That holds for so many turns, because a program with links spreads its calls unevenly over its ports. */
const BUSY_TURNS = 32
/** Cheaper than `queueMicrotask`, which creates an async resource each time. */
const RESOLVED = Promise.resolve()

type FrameChannel = Pick<Channel, 'send' | 'receive' | 'close'>

/** The port of a session over a channel. */
export function createChannelPort(channel: FrameChannel, frameBytesMax: number): SessionPort {
  const wire = { frameBytesMax, peer: new PeerVersion() }
  const reader = createEventReader(wire)
  let events: SessionPortEvents | undefined
  let closed = false

  const fail = (reason: string): void => {
    if (closed) return
    closed = true
    calls.close()
    channel.close(reason)
    events?.onClose(reason)
  }
  const calls = new CallQueue(channel, wire, fail)

  return {
    send: calls.add,
    receive(given) {
      events = given
      channel.receive({
        onFrame(frame) {
          if (closed) return
          const read = reader.decode(frame)
          if (!read.ok) return fail(read.reason)
          const { refusal: detail } = wire.peer
          given.onEvents(detail ? [{ kind: 'closed', reason: 'refused', detail }] : read.items)
        },
        onWritable: () => calls.resume(),
        onClose(reason) {
          if (closed) return
          closed = true
          calls.close()
          given.onClose(reason)
        },
      })
    },
    close(reason) {
      if (!closed) calls.writeAll()
      if (closed) return
      closed = true
      calls.close()
      channel.close(reason)
    },
  }
}

/**
 * Sends the few calls of a usual turn in one frame. Calls wait while the channel is full. Pings do not wait,
 * because they show the node that the client is alive.
 */
class CallQueue {
  readonly #channel: FrameChannel
  readonly #writer: ReturnType<typeof createCallWriter>
  readonly #fail: (reason: string) => void
  #waiting: SessionCall[] = []
  #batchSize = FIRST_BATCH_SIZE
  #busyTurns = 0
  #isFull = false
  #isClosed = false

  constructor(channel: FrameChannel, wire: WireOptions, fail: (reason: string) => void) {
    this.#channel = channel
    this.#writer = createCallWriter(wire)
    this.#fail = fail
  }

  readonly add = (call: SessionCall): void => {
    if (this.#isClosed) return
    if (this.#isFull && call.kind === 'ping') {
      this.#write([call])
      return
    }
    const count = this.#waiting.push(call)
    if (count === 1 && this.#busyTurns <= 0) void RESOLVED.then(this.#endTurn)
    else if (count === 1) setImmediate(this.#endTurn)
    // A long loop of calls runs no microtask.
    if (call.kind === 'ping') this.#flush()
    // The process may exit next.
    else if (call.kind === 'close') this.writeAll()
    if (count !== this.#batchSize) return
    this.#batchSize *= 2
    this.#flush()
  }

  /** The channel takes frames again. */
  resume(): void {
    this.#isFull = false
    this.#flush()
  }

  /** Writes the calls even when the channel is full, because no later chance comes. */
  writeAll(): void {
    this.#write(this.#waiting)
    this.#waiting = []
  }

  /** Drops the calls that wait, and all later ones. */
  close(): void {
    this.#isClosed = true
    this.#waiting = []
  }

  readonly #endTurn = (): void => {
    const isBusy = this.#waiting.length >= BUSY_CALLS || this.#batchSize > FIRST_BATCH_SIZE
    this.#busyTurns = isBusy ? BUSY_TURNS : this.#busyTurns - 1
    this.#batchSize = FIRST_BATCH_SIZE
    this.#flush()
  }

  #flush(): void {
    while (!this.#isFull && this.#waiting.length > 0) {
      const all = this.#waiting
      const calls = all.length > CALLS_AT_ONCE ? all.splice(0, CALLS_AT_ONCE) : all
      if (calls === all) this.#waiting = []
      this.#write(calls)
    }
  }

  #write(calls: readonly SessionCall[]): void {
    if (this.#isClosed) return
    for (const frame of this.#writer.encode(calls)) {
      const result = this.#channel.send(frame)
      if (result === 'full') this.#isFull = true
      if (result !== 'refused') continue
      this.close()
      // A channel that is not full refuses only because it has closed, and will report that soon. That close
      // is not client-initiated.
      if (this.#isFull) this.#fail('the connection takes nothing more')
      return
    }
  }
}
