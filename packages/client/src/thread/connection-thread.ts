/**
 * The thread of the connections of a program that may block its event loop.
 *
 *     program's thread ── calls ──►  this thread  ── frames ──► node
 *                      ◄─ events ──  and the      ◄─ frames ──
 *                      ◄─ news ────  stand-in
 */
import { parentPort } from 'node:worker_threads'
import type { SessionPort } from '@holdfast/session'
import { type SessionEvent, StandIn, type StandInNews } from '@holdfast/session'
import { clearInterval, queueMicrotask, setInterval, sharedNow } from '@holdfast/transport/timers'
import { dialPatiently } from '../dial.ts'
import { ConnectError } from '../errors.ts'
import type { DialOrder, FirstWord, FromThread, ToThread } from './thread-words.ts'

async function connect(order: DialOrder): Promise<void> {
  const { addresses, dialing, port } = order
  const tell = (message: FirstWord): void => port.postMessage(message)
  const givenUp = new AbortController()
  port.once('close', () => givenUp.abort())
  try {
    const { port: node, at } = await dialPatiently(addresses, dialing, givenUp.signal)
    tell({ kind: 'dialed', at, outliveMs: node.outliveMs ?? 0 })
    serve(node, order)
  } catch (error) {
    if (ConnectError.is(error)) tell({ kind: 'not-dialed', attempts: error.attempts })
    else tell({ kind: 'failed', error })
  }
}

function serve(node: SessionPort, { port, news, limits, done }: DialOrder): void {
  const tell = (message: FromThread): void => port.postMessage(message)
  const tellNews = (message: StandInNews): void => news.postMessage(message)
  const standIn = new StandIn(limits, sharedNow())
  let timer: NodeJS.Timeout | undefined
  let events: SessionEvent[] = []

  const ping = (): void => {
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
  const end = (): void => {
    clearInterval(timer)
    node.close('closed by the program')
    Atomics.store(done, 0, 1)
    Atomics.notify(done, 0)
  }
  port.once('close', end)
  port.on('message', (message: ToThread) => {
    if (message === 'close') return end()
    standIn.heardProgram(sharedNow())
    for (const call of message) node.send(call)
  })
  const hear = (event: SessionEvent): void => {
    const answer = standIn.answer(event)
    if (answer !== undefined) {
      tellNews(answer)
      return
    }
    if (event.kind === 'opened') timer = setInterval(ping, standIn.pauseMs)
    if (event.kind === 'closed') tellNews({ kind: 'ended', end: event })
    if (events.push(event) === 1) queueMicrotask(flush)
  }
  node.receive({
    onEvents(heard) {
      for (const event of heard) hear(event)
    },
    onClose(reason) {
      clearInterval(timer)
      flush()
      tellNews({ kind: 'ended', end: { reason: 'connection-lost', detail: reason } })
      tell({ kind: 'closed', reason })
    },
  })
}

parentPort?.on('message', (order: DialOrder) => void connect(order))
