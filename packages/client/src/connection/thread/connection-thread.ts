/**
 * The worker thread that owns the connections of a program that may block its event loop. Keepalive pings and
 * session failover run here, so both continue while the program is blocked.
 *
 *     program's thread ── calls ────►  this thread  ── frames ──► node
 *                      ◄─ events ────               ◄─ frames ──
 *                      ◄─ lease updates
 */

import { type MessagePort, workerData } from 'node:worker_threads'
import type { ClockReadings } from '@holdfast/driver'
import { defined } from '@holdfast/primitives/internal'
import type { SessionCall, SessionEvent, StandInNews } from '@holdfast/session'
import { isForStandIn, StandIn } from '@holdfast/session/internal'
import {
  clearTimeout,
  queueMicrotask,
  setTimeout,
  sharedNow,
  timeOfDay,
} from '@holdfast/transport/timers'
import { ConnectError } from '../../base/errors.ts'
import { createGuardedClock } from '../../base/guarded-clock.ts'
import { createPortOpener, type DialOptions, dialOnce } from '../dial.ts'
import type { DialNext } from '../driver.ts'
import { withTokenReporting } from '../token-reporting.ts'
import { FailoverDriver, type FailoverReceiver } from './failover-driver.ts'
import type { DialRequest, DialResult, FromThread, ToThread } from './thread-messages.ts'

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
  const { addresses, dialing, port, limits } = request
  const post = (message: DialResult): void => port.postMessage(message)
  const givenUp = new AbortController()
  port.once('close', () => givenUp.abort())
  try {
    const { port: first, at } = await dialOnce(addresses, dialing, givenUp.signal)
    post({ kind: 'dialed', at })
    const given = [...addresses.slice(at + 1), ...addresses.slice(0, at + 1)].filter(
      (one) => !dialing.tokens.has(one),
    )
    const token = request.asksForToken ? createTokenSource(request) : dialing.token
    const openPort = createPortOpener(given, defined<DialOptions>({ ...dialing, token }))
    const others = new Map(dialing.tokens)
    const dial: DialNext = (signal, onFailed) => openPort(signal, others, onFailed, true)
    const clock = createGuardedClock({ now: sharedNow, readings })
    serve(
      new FailoverDriver({ port: withTokenReporting(first, token), dial, clock }, limits),
      others,
      request,
    )
  } catch (error) {
    if (ConnectError.is(error)) post({ kind: 'not-dialed', attempts: error.attempts })
    else post({ kind: 'failed', error })
  }
}

function serve(
  node: FailoverDriver,
  others: Map<string, string>,
  { port, leaseUpdates, limits, done }: DialRequest,
): void {
  const post = (message: FromThread): void => port.postMessage(message)
  const postUpdate = (message: StandInNews): void =>
    leaseUpdates.postMessage(
      message.kind === 'ended' ? message : { ...message, at: message.at + leadMs },
    )
  const standIn = new StandIn(limits, sharedNow())
  let timer: NodeJS.Timeout | undefined
  let events: SessionEvent[] = []

  const pingAfter = (pauses: number): void => {
    clearTimeout(timer)
    timer = setTimeout(ping, pauses * standIn.pauseMs)
  }
  const ping = (): void => {
    pingAfter(1)
    const at = sharedNow()
    const call = standIn.ping(at)
    if (call === undefined) return
    postUpdate({ kind: 'asked', at })
    node.send(call)
  }
  const flush = (): void => {
    if (events.length > 0) post({ kind: 'events', events })
    events = []
  }
  const send = (call: SessionCall): void => {
    if (call.kind === 'ping') {
      standIn.heardProgram(call.call, sharedNow())
      pingAfter(PING_DELAY_FACTOR)
    }
    node.send(call)
  }
  const end = (): void => {
    clearTimeout(timer)
    node.close()
    Atomics.store(done, 0, 1)
    Atomics.notify(done, 0)
  }
  port.once('close', end)
  port.on('message', (message: ToThread) => {
    if (message === 'close') return end()
    if (typeof message === 'number') leadMs = Math.max(leadMs, message - sharedNow())
    else if (message instanceof Map) {
      others.clear()
      for (const [address, token] of message) others.set(address, token)
    } else if (Array.isArray(message)) for (const call of message) send(call)
  })
  const handleEvent = (event: SessionEvent): void => {
    standIn.answer(event)
    if (isForStandIn(event)) return
    if (event.kind === 'opened') pingAfter(1)
    if (events.push(event) === 1) queueMicrotask(flush)
  }
  const receiver: FailoverReceiver = {
    onEvent: handleEvent,
    onNews(message) {
      standIn.heardNews(message)
      postUpdate(message)
    },
    onClose(reason) {
      clearTimeout(timer)
      flush()
      postUpdate({ kind: 'ended', end: { reason: 'connection-lost', detail: reason } })
      post({ kind: 'closed', reason })
    },
  }
  // The program listens by the time of its first call. Deno would drop an event that came before.
  port.once('message', () => node.receive(receiver))
}

const requests: MessagePort = workerData
requests.on('message', (request: DialRequest) => void connect(request))
