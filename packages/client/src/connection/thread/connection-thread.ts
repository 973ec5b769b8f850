/**
 * The worker thread that owns the connections of a program that may block its event loop. Keepalive pings and
 * session failover run here, so both continue while the program is blocked.
 *
 *     program's thread ── calls ────►  this thread  ── frames ──► node
 *                      ◄─ events ────               ◄─ frames ──
 *                      ◄─ lease updates
 */

import { randomBytes } from 'node:crypto'
import { type MessagePort, workerData } from 'node:worker_threads'
import type { ClockReadings } from '@holdfast/driver/internal'
import { defined } from '@holdfast/primitives/internal'
import type { SessionCall, SessionEvent } from '@holdfast/session'
import {
  createLastingSession,
  isForStandIn,
  type LastingInput,
  type LastingOutput,
  StandIn,
  type StandInNews,
} from '@holdfast/session/internal'
import {
  clearTimeout,
  queueMicrotask,
  setTimeout,
  sharedNow,
  timeOfDay,
} from '@holdfast/transport/timers'
import { ConnectError } from '../../base/errors.ts'
import { createGuardedClock } from '../../base/guarded-clock.ts'
import { createPortOpener, type DialOptions, dialOnce, reportOf, withReports } from '../dial.ts'
import { connectionOf, type DialNext, Driver, type DriverOptions } from '../driver.ts'
import { withTokenReporting } from '../token-reporting.ts'
import { serveSide } from './serve-side.ts'
import type {
  DialRequest,
  DialResult,
  FromThread,
  SideRequest,
  ToThread,
} from './thread-messages.ts'

/**
 * After a ping from the program the thread waits this many ping intervals, because the next one may be
 * slightly late.
 */
const PING_DELAY_FACTOR = 1.25

/**
 * A lower bound on how far the program's clock is ahead of this thread's: Bun and Deno restart the clock in
 * each thread. Underestimating it only shortens the program's lease.
 */
let leadMs = 0

/** The program's thread checks lease validity, so this thread does not need the boot clock. */
function readings(): ClockReadings {
  const monotonic = sharedNow()
  return { monotonic, uptime: () => monotonic, wall: timeOfDay() }
}

/**
 * How long the thread waits for the program's access token. A blocked program cannot answer, so its last
 * token is used.
 */
const TOKEN_MS = 100

function createTokenSource({ port, dialing }: DialRequest): () => Promise<string> {
  let last = dialing.token ?? ''
  let onAnswer: (() => void) | undefined
  port.on('message', (message: ToThread) => {
    if (typeof message !== 'object' || !('token' in message)) return
    last = message.token
    onAnswer?.()
  })
  return async () => {
    port.postMessage({ kind: 'wants-token' } satisfies FromThread)
    await new Promise<void>((resolve) => {
      onAnswer = resolve
      setTimeout(resolve, TOKEN_MS)
    })
    return last
  }
}

async function connect(request: DialRequest): Promise<void> {
  const { addresses, dialing, port } = request
  const post = (message: DialResult): void => port.postMessage(message)
  const givenUp = new AbortController()
  port.once('close', () => givenUp.abort())
  try {
    const { port: first, at } = await dialOnce(addresses, dialing, givenUp.signal)
    post({ kind: 'dialed', at, report: reportOf(addresses, { port: first, at }) })
    const given = [...addresses.slice(at + 1), ...addresses.slice(0, at + 1)].filter(
      (one) => !dialing.tokens.has(one),
    )
    const token = request.asksForToken ? createTokenSource(request) : dialing.token
    const redial = withReports(dialOnce, (report) =>
      port.postMessage({ kind: 'redialed', report } satisfies FromThread),
    )
    const openPort = createPortOpener(given, defined<DialOptions>({ ...dialing, token }), redial)
    const others = new Map(dialing.tokens)
    const dial: DialNext = (signal, onFailed, seeker) =>
      openPort(signal, others, onFailed, true, seeker)
    const clock = createGuardedClock({ now: sharedNow, readings })
    new ThreadSession({ port: withTokenReporting(first, token), dial, clock }, others, request)
  } catch (error) {
    if (ConnectError.is(error)) post({ kind: 'not-dialed', attempts: error.attempts })
    else post({ kind: 'failed', error })
  }
}

class ThreadSession extends Driver<LastingInput, LastingOutput> {
  readonly #request: DialRequest
  readonly #standIn: StandIn
  readonly #events: SessionEvent[] = []
  #timer: NodeJS.Timeout | undefined
  #isClosed = false

  constructor(options: DriverOptions, others: Map<string, string>, request: DialRequest) {
    const { port, limits } = request
    const [secret, first] = [randomBytes(24).toString('hex'), connectionOf(options.port)]
    super(createLastingSession({ secret, limits, first, lasts: limits.lasts }), options)
    this.#request = request
    this.#standIn = new StandIn(limits, sharedNow())
    port.once('close', () => this.#close())
    port.on('message', (message: ToThread) => {
      if (message === 'close') return this.#close()
      if (typeof message === 'number') leadMs = Math.max(leadMs, message - sharedNow())
      else if (message instanceof Map) {
        others.clear()
        for (const [address, token] of message) others.set(address, token)
      } else if (Array.isArray(message)) for (const call of message) this.#send(call)
    })
    // The program listens by the time of its first call. Deno would drop an event that came before.
    port.once('message', () => this.listen())
  }

  #send(call: SessionCall): void {
    if (call.kind === 'ping') {
      this.#standIn.heardProgram(call.call, sharedNow())
      this.#pingAfter(PING_DELAY_FACTOR)
    }
    this.put({ kind: 'call', call })
  }

  #pingAfter(pauses: number): void {
    clearTimeout(this.#timer)
    this.#timer = setTimeout(() => {
      this.#pingAfter(1)
      const at = sharedNow()
      const call = this.#standIn.ping(at)
      if (call === undefined) return
      this.#postUpdate({ kind: 'asked', at })
      this.put({ kind: 'call', call })
    }, pauses * this.#standIn.pauseMs)
  }

  #close(): void {
    clearTimeout(this.#timer)
    this.put({ kind: 'close' })
    this.stop()
    Atomics.store(this.#request.done, 0, 1)
    Atomics.notify(this.#request.done, 0)
    this.#isClosed = true
    this.onExecuted()
  }

  protected override onExecuted(): void {
    if (this.#isClosed && this.isStopped) this.#request.port.close()
  }

  protected execute(output: LastingOutput): void {
    if (output.kind === 'event') {
      const { event } = output
      this.#standIn.answer(event)
      if (event.kind === 'opened') this.#pingAfter(1)
      if (!isForStandIn(event) && this.#events.push(event) === 1) queueMicrotask(this.#flush)
    } else if (output.kind === 'news') {
      this.#standIn.heardNews(output.news)
      this.#postUpdate(output.news)
    } else if (output.kind === 'ended') {
      const { reason } = output
      this.stop()
      clearTimeout(this.#timer)
      this.#flush()
      this.#postUpdate({ kind: 'ended', end: { reason: 'connection-lost', detail: reason } })
      this.#request.port.postMessage({ kind: 'closed', reason } satisfies FromThread)
    }
  }

  readonly #flush = (): void => {
    const message: FromThread = { kind: 'events', events: this.#events.splice(0) }
    if (message.events.length > 0) this.#request.port.postMessage(message)
  }

  #postUpdate(update: StandInNews): void {
    const shifted = update.kind === 'ended' ? update : { ...update, at: update.at + leadMs }
    this.#request.leaseUpdates.postMessage(shifted)
  }
}

const requests: MessagePort = workerData
requests.on('message', (request: DialRequest | SideRequest) => {
  void ('target' in request ? serveSide(request) : connect(request))
})
