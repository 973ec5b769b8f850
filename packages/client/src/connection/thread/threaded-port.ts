/** The program's end of a connection in another thread. `connection-thread.ts` is the other end. */
import { type MessagePort, receiveMessageOnPort } from 'node:worker_threads'
import type { Instant } from '@holdfast/primitives'
import type { SessionCall } from '@holdfast/session'
import type { SessionPort, SessionPortEvents, StandInNews } from '@holdfast/session/internal'
import { queueMicrotask, sharedNow } from '@holdfast/transport/timers'
import type { Dialing } from '../dial.ts'
import { freshToken, type TokenSource } from '../fresh-token.ts'
import type { DialRequest, FromThread, ToThread } from './thread-messages.ts'

/** Timeout for the last calls to reach the socket. They normally take far less than a millisecond. */
const LAST_CALLS_MS = 200

type OwnEnds = Pick<DialRequest, 'port' | 'leaseUpdates' | 'done'>

export class ThreadedPort implements SessionPort {
  readonly lasts = true
  readonly #ends: OwnEnds
  readonly #token: TokenSource | undefined
  readonly #onReport: Dialing['onReport']
  #calls: SessionCall[] = []
  #isClosed = false

  constructor(ends: OwnEnds, token: TokenSource | undefined, onReport?: Dialing['onReport']) {
    this.#onReport = onReport
    this.#ends = ends
    this.#token = token
  }

  setOthers(tokens: ReadonlyMap<string, string>): void {
    if (!this.#isClosed) this.#post(new Map(tokens))
  }

  /** Calls of one turn travel in one message. */
  send(call: SessionCall): void {
    if (this.#isClosed) return
    if (call.kind === 'ping') this.#post(sharedNow())
    if (this.#calls.push(call) === 1) queueMicrotask(() => this.#flush())
  }

  #flush(): void {
    if (this.#calls.length > 0) this.#post(this.#calls)
    this.#calls = []
  }

  #post(message: ToThread): void {
    this.#ends.port.postMessage(message)
  }

  receive(events: SessionPortEvents): void {
    const end = (reason: string): void => {
      if (this.#isClosed) return
      this.#end()
      this.#ends.port.close()
      events.onClose(reason)
    }
    this.#ends.port.on('message', (message: FromThread) => {
      if (message.kind === 'closed') end(message.reason)
      if (message.kind === 'wants-token') void this.#postToken()
      if (message.kind === 'redialed') this.#onReport?.(message.report)
      if (message.kind === 'events' && !this.#isClosed) events.onEvents(message.events)
    })
    this.#ends.port.once('close', () => end('the thread of the connection has ended'))
  }

  /** Without an answer the thread takes the last token. */
  async #postToken(): Promise<void> {
    if (typeof this.#token !== 'function') return
    const token = await freshToken(this.#token, undefined).catch(() => undefined)
    if (token !== undefined && !this.#isClosed) this.#post({ token })
  }

  readNews(now: Instant): Iterable<StandInNews> {
    return readLeaseUpdates(this.#ends.leaseUpdates, now)
  }

  /**
   * Returns when the last calls are on their way: the program may end next, and the thread with it. The thread closes
   * the port, which so keeps the process alive until a node has the `close`.
   */
  close(): void {
    if (this.#isClosed) return
    this.#flush()
    this.#post('close')
    this.#end()
    Atomics.wait(this.#ends.done, 0, 0, LAST_CALLS_MS)
  }

  #end(): void {
    this.#isClosed = true
    this.#ends.leaseUpdates.close()
  }
}

/** The lease updates that another thread has posted, converted to the clock of `now`. */
export function* readLeaseUpdates(leaseUpdates: MessagePort, now: Instant): Iterable<StandInNews> {
  for (;;) {
    const received = receiveMessageOnPort(leaseUpdates)
    if (received === undefined) return
    const update = received.message as StandInNews
    yield update.kind === 'ended' ? update : { ...update, at: now - (sharedNow() - update.at) }
  }
}
