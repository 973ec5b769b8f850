/**
 * A *stand-in* pings for a program that *stands still* (blocks its event loop), so that the session stays alive. The
 * client runs the stand-in in the thread that has the connection. The stand-in has no clock and no I/O of its own.
 *
 *     program pings                ──> it runs
 *     program is silent for long   ──> ping ... pong ──> the program reads the promise as news, when it wakes up
 *     ... for `mayBlockMs`         ──> it hangs: no more pings, and the node soon ends the session
 */
import type { Instant, Millis } from '@holdfast/primitives'
import type { StandInNews } from '../contract/session-words.ts'
import { type ClientLimits, pauseWithin, pingPause } from '../model/limits.ts'
import type { SessionCall, SessionEvent } from '../model/messages.ts'

/** How often a stand-in pings, and for how long. */
export interface StandInLimits extends Pick<ClientLimits, 'pingMsMax'> {
  /** How long the program may stand still, ms. */
  readonly mayBlockMs: Millis
}

/** The number of a stand-in's pings, which tells the node that the program stands still. A program numbers its calls from 1. */
export const STAND_IN_CALL = 0

/** True for the answer to a stand-in's own ping. */
export function isForStandIn(event: SessionEvent): boolean {
  return event.kind === 'pong' && event.call === STAND_IN_CALL
}

/** Pings for a program that stands still. */
export class StandIn {
  readonly #limits: StandInLimits
  #heardAt: Instant
  /** When each ping was sent that has no answer yet: the stand-in's own, and the last one of the program. */
  readonly #askedAt = new Map<number, Instant>()
  #programCall: number | undefined
  #leaseMs: Millis = Number.POSITIVE_INFINITY
  /** How often `ping` wants to be asked, ms. */
  pauseMs: Millis

  constructor(limits: StandInLimits, now: Instant) {
    this.#limits = limits
    this.#heardAt = now
    this.pauseMs = limits.pingMsMax
  }

  /** The program has sent a ping with that number, so it runs. Call this before the ping goes to the node. */
  heardProgram(call: number, now: Instant): void {
    this.#heardAt = now
    if (this.#programCall !== undefined) this.#askedAt.delete(this.#programCall)
    this.#programCall = call
    this.#askedAt.set(call, now)
  }

  /** Takes the news of a lasting session. After a short promise the stand-in pings sooner, as the program does. */
  heardNews(news: StandInNews): void {
    if (!('authorityMs' in news) || news.authorityMs === 0) return
    this.pauseMs = Math.min(pingPause(this.#leaseMs, this.#limits), pauseWithin(news.authorityMs))
  }

  /** Sends no more pings until the program runs again. */
  giveUp(): void {
    this.#heardAt = Number.NEGATIVE_INFINITY
  }

  /** The ping to send now, if any. */
  ping(now: Instant): SessionCall | undefined {
    const silentMs = now - this.#heardAt
    const isNeeded = silentMs >= this.pauseMs && silentMs <= this.#limits.mayBlockMs
    if (!isNeeded || this.#askedAt.has(STAND_IN_CALL)) return undefined
    this.#askedAt.set(STAND_IN_CALL, now)
    return { kind: 'ping', call: STAND_IN_CALL, sent: 0 }
  }

  /** The trust that the event gives, if any. The program also gets the event itself, unless `isForStandIn` is true for it. */
  answer(event: SessionEvent): StandInNews | undefined {
    if (event.kind === 'opened') {
      this.#leaseMs = event.leaseMs
      this.pauseMs = pingPause(event.leaseMs, this.#limits)
    }
    // The answer to a ping on the last route will not come.
    if (event.kind === 'moving') this.#askedAt.clear()
    if (event.kind !== 'pong') return undefined
    const at = this.#askedAt.get(event.call)
    if (at === undefined) return undefined
    this.#askedAt.delete(event.call)
    return { kind: 'answered', at, authorityMs: event.authorityMs }
  }
}
