/**
 * The thread of the connections of a program that may block its event loop.
 *
 *     program's thread ── calls ──►  this thread  ── frames ──► node
 *                      ◄─ events ──  and the      ◄─ frames ──
 *                      ◄─ news ────  stand-in
 */
import { type MessagePort, workerData } from 'node:worker_threads'
import {
  isForStandIn,
  type SessionCall,
  type SessionEvent,
  type SessionPort,
  type SessionPortEvents,
  StandIn,
  type StandInNews,
} from '@holdfast/session'
import { clearTimeout, queueMicrotask, setTimeout, sharedNow } from '@holdfast/transport/timers'
import { ConnectError } from '../../base/errors.ts'
import { dialOnce } from '../dial.ts'
import type { DialOrder, DialResult, FromThread, ToThread } from './thread-messages.ts'

/** The thread waits for so many pauses after a ping of the program, because the next one may be a little late. */
const PATIENT_PAUSES = 1.25

/** The stand-ins of sessions that only have backups, each with the ticket of the session that has the locks. */
const backupStandIns = new Map<StandIn, string>()

/**
 * How far the program's clock is ahead of this thread's, at least. Bun and Deno begin the clock anew in each thread. A
 * lead that is too short only shortens the program's trust.
 */
let leadMs = 0

/** An operator has ended the session with that ticket. Its backups must not keep the locks of a program that hangs. */
function dropBackups(ticket: string | undefined): void {
  for (const [standIn, backed] of backupStandIns) if (backed === ticket) standIn.giveUp()
}

async function connect(order: DialOrder): Promise<void> {
  const { addresses, dialing, port } = order
  const tell = (message: DialResult): void => port.postMessage(message)
  const givenUp = new AbortController()
  port.once('close', () => givenUp.abort())
  try {
    const { port: node, at } = await dialOnce(addresses, dialing, givenUp.signal)
    tell({ kind: 'dialed', at, outliveMs: node.outliveMs ?? 0 })
    serve(node, order)
  } catch (error) {
    if (ConnectError.is(error)) tell({ kind: 'not-dialed', attempts: error.attempts })
    else tell({ kind: 'failed', error })
  }
}

function serve(node: SessionPort, { port, news, limits, done }: DialOrder): void {
  const tell = (message: FromThread): void => port.postMessage(message)
  const tellNews = (message: StandInNews): void =>
    news.postMessage(message.kind === 'ended' ? message : { ...message, at: message.at + leadMs })
  const standIn = new StandIn(limits, sharedNow())
  let timer: NodeJS.Timeout | undefined
  let events: SessionEvent[] = []
  let ticket: string | undefined

  const pingAfter = (pauses: number): void => {
    clearTimeout(timer)
    timer = setTimeout(ping, pauses * standIn.pauseMs)
  }
  const ping = (): void => {
    pingAfter(1)
    const at = sharedNow()
    const call = standIn.ping(at)
    if (call === undefined) return
    tellNews({ kind: 'asked', at })
    node.send(call)
  }
  const flush = (): void => {
    if (events.length > 0) tell({ kind: 'events', events })
    events = []
  }
  const send = (call: SessionCall): void => {
    if (call.kind === 'ping') {
      standIn.heardProgram(call.call, sharedNow())
      pingAfter(PATIENT_PAUSES)
    } else if (call.kind === 'ticket') ticket = call.ticket
    else if (call.kind === 'continue' && call.locks === undefined) backupStandIns.delete(standIn)
    else if (call.kind === 'continue') backupStandIns.set(standIn, call.ticket)
    node.send(call)
  }
  const end = (): void => {
    clearTimeout(timer)
    backupStandIns.delete(standIn)
    node.close('closed by the program')
    Atomics.store(done, 0, 1)
    Atomics.notify(done, 0)
  }
  port.once('close', end)
  port.on('message', (message: ToThread) => {
    if (message === 'close') return end()
    if (typeof message === 'number') leadMs = Math.max(leadMs, message - sharedNow())
    else for (const call of message) send(call)
  })
  const hear = (event: SessionEvent): void => {
    const answer = standIn.answer(event)
    if (answer !== undefined) tellNews(answer)
    if (isForStandIn(event)) return
    if (event.kind === 'opened') pingAfter(1)
    if (event.kind === 'closed') tellNews({ kind: 'ended', end: event })
    if (event.kind === 'closed' && event.reason === 'revoked') dropBackups(ticket)
    if (events.push(event) === 1) queueMicrotask(flush)
  }
  const receiver: SessionPortEvents = {
    onEvents(heard) {
      for (const event of heard) hear(event)
    },
    onClose(reason) {
      clearTimeout(timer)
      flush()
      tellNews({ kind: 'ended', end: { reason: 'connection-lost', detail: reason } })
      tell({ kind: 'closed', reason })
    },
  }
  // The program listens by the time of its first call. Deno would drop an event that came before.
  port.once('message', () => node.receive(receiver))
}

const orders: MessagePort = workerData
orders.on('message', (order: DialOrder) => void connect(order))
