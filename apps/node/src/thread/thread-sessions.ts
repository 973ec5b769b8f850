/** The node's ends of the program's sessions. With `mayBlockMs` they send keepalives while the program blocks. */
import type { MessagePort } from 'node:worker_threads'
import { BranchWatch, type Pin } from '@holdfast/client/internal'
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
import type { Branching, LocalPort } from '../gateway/local-port.ts'
import { frameOfText, textOfFrame } from './frame-text.ts'
import type { ToProgram } from './protocol.ts'

/** Returns a function that closes all sessions. Call it only when the program has dropped their locks. */
export function serveSessions(program: ToProgram, openPort: () => Promise<LocalPort>): () => void {
  const sessions = new Map<number, ThreadSession>()
  const add = (session: number, port: LocalPort, keepalive?: Keepalive): void => {
    const send = (frame: Uint8Array): void => program.notify('events', session, textOfFrame(frame))
    sessions.set(session, new ThreadSession(port, send, keepalive))
  }
  const branchingOf = (primary: number): Branching => {
    const branching = sessions.get(primary)?.branching
    if (branching === undefined) throw new Error('the primary session has ended')
    return branching
  }
  program.serve({
    async openSession(session, limits, news) {
      const port = await openPort()
      add(session, port, news && new Keepalive(port, limits, news))
      return port.branching !== undefined
    },
    reach: (primary, node) => branchingOf(primary).reach(node),
    openBranch: (primary, session) => add(session, branchingOf(primary).openPort()),
    pin: (primary, pin, port) => sessions.get(primary)?.pin(pin, port),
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
  /** By the secrets of the pinned branches. */
  readonly #watches = new Map<string, BranchWatch>()
  /** `undefined` once the session has ended. */
  branching: Branching | undefined
  readonly #port: SessionPort
  readonly #flushes: FlushScheduler
  readonly #keepalive: Keepalive | undefined

  constructor(port: LocalPort, send: (frame: Uint8Array) => void, keepalive?: Keepalive) {
    this.branching = port.branching
    this.#port = port
    this.#keepalive = keepalive
    this.#flushes = new FlushScheduler(() => {
      for (const frame of this.#writer.encode(this.#unsent.splice(0))) send(frame)
    })
  }

  listen(): void {
    const onEvent = (event: SessionEvent): void => {
      this.#keepalive?.onEvent(event)
      if (event.kind === 'closed') this.#stopWatches()
      if (event.kind === 'recall') this.#watches.get(event.secret)?.recall()
      if (event.kind === 'recall' || isForStandIn(event)) return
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

  pin(pin: Pin, port: MessagePort): void {
    const { branching } = this
    const { secret, host } = pin
    if (branching === undefined) return
    const unpin = (): void => {
      if (this.#watches.delete(secret)) branching.pin(secret, undefined)
    }
    branching.pin(secret, host)
    this.#watches.set(secret, new BranchWatch(pin, port, { openPort: branching.openPort, unpin }))
  }

  #stopWatches(): void {
    this.branching = undefined
    for (const watch of this.#watches.values()) watch.stop()
    this.#watches.clear()
  }

  close(): void {
    this.#stopWatches()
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
