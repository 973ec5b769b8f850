/**
 * The thread of a virtual client's connection: the stand-in that ships, which goes on while the program of the
 * client blocks. This file does what `connection-thread.ts` does in the client library.
 */
import type { Instant } from '@holdfast/primitives'
import {
  type ClientLimits,
  isForStandIn,
  type SessionCall,
  type SessionEvent,
  StandIn,
  type StandInNews,
} from '@holdfast/session'
import type { ClientProcess } from './process.ts'

export interface ConnectionThreadSetup {
  readonly process: ClientProcess
  readonly limits: ClientLimits
  readonly now: () => Instant
  readonly at: (time: Instant, action: () => void) => void
  readonly send: (call: SessionCall) => void
}

/** A program may block for so many of its longest pauses between two pings. */
const MAY_BLOCK_FOR = 5

export class ConnectionThread {
  readonly #setup: ConnectionThreadSetup
  readonly #standIn: StandIn
  #news: StandInNews[] = []
  #isAwake = false

  constructor(setup: ConnectionThreadSetup) {
    const { limits, process } = setup
    const { pingMsMax } = limits
    this.#setup = setup
    this.#standIn = new StandIn({ pingMsMax, mayBlockMs: MAY_BLOCK_FOR * pingMsMax }, process.now())
  }

  heardProgram({ kind, call }: SessionCall): void {
    if (kind === 'ping') this.#standIn.heardProgram(call, this.#setup.process.now())
  }

  /** True when the event answers the stand-in, and is none for the program. */
  takes(event: SessionEvent): boolean {
    if (event.kind === 'closed') this.#news.push({ kind: 'ended', end: event })
    const news = this.#standIn.answer(event)
    if (news !== undefined) this.#news.push(news)
    return isForStandIn(event)
  }

  readNews(): readonly StandInNews[] {
    return this.#news.splice(0)
  }

  /** Pings as long as the program blocks. Before and after that the stand-in has nothing to do. */
  standIn(): void {
    if (this.#isAwake) return
    this.#isAwake = true
    this.#ping()
  }

  #ping(): void {
    const { process, now, at, send } = this.#setup
    this.#isAwake = process.isBlocked
    if (!this.#isAwake) return
    const asked = process.now()
    const call = this.#standIn.ping(asked)
    if (call !== undefined) {
      this.#news.push({ kind: 'asked', at: asked })
      send(call)
    }
    at(now() + this.#standIn.pauseMs, () => this.#ping())
  }
}
