/** The node's ends of the program's sessions. With `mayBlockMs` they send keepalives while the program blocks. */
import type { MessagePort } from 'node:worker_threads'
import type { SessionEvent } from '@holdfast/session'
import {
  isForStandIn,
  type SessionPort,
  StandIn,
  type StandInLimits,
  type StandInNews,
  toEnd,
} from '@holdfast/session/internal'
import { createCallReader, createEventWriter, PeerVersion } from '@holdfast/session/wire'
import { SHARED_FRAME_BYTES } from '@holdfast/transport/internal'
import { clearTimeout, setTimeout, sharedNow } from '@holdfast/transport/timers'
import { FlushScheduler } from '../gateway/flush-scheduler.ts'
import { frameOfText, textOfFrame } from './frame-text.ts'
import type { ToProgram } from './protocol.ts'

/** Returns a function that closes all sessions. Call it only when the program has dropped their locks. */
export function serveSessions(
  program: ToProgram,
  openPort: () => Promise<SessionPort>,
): () => void {
  const sessions = new Map<number, ThreadSession>()
  program.serve({
    async openSession(session, limits, news) {
      const port = await openPort()
      const send = (frame: Uint8Array): void =>
        program.notify('events', session, textOfFrame(frame))
      sessions.set(
        session,
        new ThreadSession(port, send, news && new Keepalive(port, limits, news)),
      )
    },
    listen: (session) => sessions.get(session)?.listen(),
    calls(session, frame) {
      const refusal = sessions.get(session)?.onFrame(frameOfText(frame))
      if (refusal !== undefined) program.notify('sessionFailed', session, refusal)
    },
    closeSession(session) {
      sessions.get(session)?.close()
      sessions.delete(session)
    },
  })
  return () => {
    for (const session of sessions.values()) session.close()
  }
}

class ThreadSession {
  readonly #wire = { frameBytesMax: SHARED_FRAME_BYTES, peer: new PeerVersion() }
  readonly #reader = createCallReader(this.#wire)
  readonly #writer = createEventWriter(this.#wire)
  readonly #unsent: SessionEvent[] = []
  readonly #port: SessionPort
  readonly #flushes: FlushScheduler
  readonly #keepalive: Keepalive | undefined

  constructor(port: SessionPort, send: (frame: Uint8Array) => void, keepalive?: Keepalive) {
    this.#port = port
    this.#keepalive = keepalive
    this.#flushes = new FlushScheduler(() => {
      for (const frame of this.#writer.encode(this.#unsent.splice(0))) send(frame)
    })
  }

  listen(): void {
    const onEvent = (event: SessionEvent): void => {
      this.#keepalive?.onEvent(event)
      if (isForStandIn(event)) return
      this.#unsent.push(event)
      this.#flushes.plan(event)
    }
    const onEvents = (events: readonly SessionEvent[]): void => events.forEach(onEvent)
    this.#port.receive({ onEvents, onClose: () => undefined })
  }

  /** Returns the reason if the frame is invalid. */
  onFrame(frame: Uint8Array): string | undefined {
    const read = this.#reader.decode(frame)
    if (!read.ok) return read.reason
    for (const call of read.items) {
      if (call.kind === 'ping') this.#keepalive?.onProgramPing(call.call)
      this.#port.send(call)
    }
    return undefined
  }

  close(): void {
    this.#keepalive?.close()
    this.#port.close('the program has closed the session')
  }
}

/** The program's next ping may be slightly late, so the first keepalive waits this many intervals. */
const PING_DELAY_FACTOR = 1.25

/** Runs a `StandIn`. The program reads its lease updates from `news`, synchronously after it has blocked. */
class Keepalive {
  readonly #port: SessionPort
  readonly #standIn: StandIn
  readonly #news: MessagePort
  #timer: NodeJS.Timeout | undefined

  constructor(port: SessionPort, limits: StandInLimits, news: MessagePort) {
    this.#port = port
    this.#standIn = new StandIn(limits, sharedNow())
    this.#news = news
  }

  onProgramPing(call: number): void {
    this.#standIn.heardProgram(call, sharedNow())
    this.#pingAfter(PING_DELAY_FACTOR)
  }

  onEvent(event: SessionEvent): void {
    if (event.kind === 'closed')
      this.#news.postMessage({ kind: 'ended', end: toEnd(event) } satisfies StandInNews)
    const update = this.#standIn.answer(event)
    if (update === undefined) return
    this.#standIn.heardNews(update)
    this.#news.postMessage(update)
  }

  close(): void {
    clearTimeout(this.#timer)
    this.#news.close()
  }

  #pingAfter(intervals: number): void {
    clearTimeout(this.#timer)
    this.#timer = setTimeout(() => this.#ping(), intervals * this.#standIn.pauseMs)
  }

  #ping(): void {
    this.#pingAfter(1)
    const at = sharedNow()
    const call = this.#standIn.ping(at)
    if (call === undefined) return
    this.#news.postMessage({ kind: 'asked', at } satisfies StandInNews)
    this.#port.send(call)
  }
}
