/**
 * Keepalives for a program that blocks its event loop. `StandIn` runs in the connection thread, and pings on
 * the program's behalf so that the session stays alive. It has no clock or I/O of its own.
 *
 *     program pings            ──> it is running
 *     program falls silent     ──> ping ... pong ──> it reads the lease update when it resumes
 *     ... for `mayBlockMs`     ──> it is hung: pings stop, and the node soon expires the session
 */
import type { Instant, Millis } from '@holdfast/primitives'
import type { StandInNews } from '../contract/session-types.ts'
import { type ClientLimits, maxPingInterval, pingInterval } from '../model/limits.ts'
import type { SessionCall, SessionEvent } from '../model/messages.ts'
import { STAND_IN_CALL } from '../route/types.ts'

/** How often keepalive pings are sent, and for how long. */
export interface StandInLimits extends Pick<ClientLimits, 'pingMsMax'> {
  /** How long the program may block its event loop, in ms. */
  readonly mayBlockMs: Millis
}

/** True for the answer to a keepalive ping. */
export function isForStandIn(event: SessionEvent): boolean {
  return event.kind === 'pong' && event.call === STAND_IN_CALL
}

/** Sends keepalive pings for a stalled program. */
export class StandIn {
  readonly #limits: StandInLimits
  #lastProgramPingAt: Instant
  /** The send times of unanswered pings: the keepalive ping, and the program's last one. */
  readonly #pingSentAt = new Map<number, Instant>()
  #programCall: number | undefined
  #leaseMs: Millis = Number.POSITIVE_INFINITY
  /** The interval at which to call `ping`, in ms. */
  pauseMs: Millis

  constructor(limits: StandInLimits, now: Instant) {
    this.#limits = limits
    this.#lastProgramPingAt = now
    this.pauseMs = limits.pingMsMax
  }

  /** The program has sent a ping with that number, so it runs. Call this before the ping goes to the node. */
  heardProgram(call: number, now: Instant): void {
    this.#lastProgramPingAt = now
    if (this.#programCall !== undefined) this.#pingSentAt.delete(this.#programCall)
    this.#programCall = call
    this.#pingSentAt.set(call, now)
  }

  /** Takes a lease update. A short lease shortens the ping interval, as it does for the program. */
  heardNews(update: StandInNews): void {
    if (!('authorityMs' in update) || update.authorityMs === 0) return
    this.pauseMs = Math.min(
      pingInterval(this.#leaseMs, this.#limits),
      maxPingInterval(update.authorityMs),
    )
  }

  /** Sends no more pings until the program runs again. */
  giveUp(): void {
    this.#lastProgramPingAt = Number.NEGATIVE_INFINITY
  }

  /** The ping to send now, if any. */
  ping(now: Instant): SessionCall | undefined {
    const silentMs = now - this.#lastProgramPingAt
    const isNeeded = silentMs >= this.pauseMs && silentMs <= this.#limits.mayBlockMs
    if (!isNeeded || this.#pingSentAt.has(STAND_IN_CALL)) return undefined
    this.#pingSentAt.set(STAND_IN_CALL, now)
    return { kind: 'ping', call: STAND_IN_CALL, sent: 0 }
  }

  /**
   * The lease update that the event yields, if any. The program also gets the event itself, unless
   * `isForStandIn` is true for it.
   */
  answer(event: SessionEvent): StandInNews | undefined {
    if (event.kind === 'opened') {
      this.#leaseMs = event.leaseMs
      this.pauseMs = pingInterval(event.leaseMs, this.#limits)
    }
    // Pings sent to the previous node will not be answered.
    if (event.kind === 'moving') this.#pingSentAt.clear()
    if (event.kind !== 'pong') return undefined
    const at = this.#pingSentAt.get(event.call)
    if (at === undefined) return undefined
    this.#pingSentAt.delete(event.call)
    return { kind: 'answered', at, authorityMs: event.authorityMs }
  }
}
