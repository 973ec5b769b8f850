/**
 * Until when a program may trust its locks. Each pong extends that time. The session counts from the sending of the ping,
 * so a late pong cannot make the program trust longer than the node keeps the locks.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import type { SessionEnd } from '../ends.ts'
import type { StandInNews } from './session-words.ts'

/**
 * How much the rate of each clock may differ from real time: one second in a hundred. Quartz clocks are better by more
 * than a factor of ten. The rest is for time daemons that slew a clock.
 */
const RHO = 0.01

/** How many unanswered pings are remembered. The answer to an older one does not extend the trust. */
const PINGS_MAX = 16

/** A ping without an answer. */
interface Ping {
  /** When it was sent. */
  readonly at: Instant
  /** How many calls were sent before it. */
  readonly after: number
}

/**
 * The instant until which a client may trust its locks after a pong, by its own clock.
 *
 * The node read the ping no earlier than the client sent it. From then on it held the session open for
 * `leaseMs`, and had the right to act for `authorityMs`, both by its own clock. The node's clock may be the
 * fastest allowed and the client's the slowest. So the client trusts only that part of the shorter length which ends in
 * time even then (the lease inequality).
 */
export function trustUntil(sent: Instant, authorityMs: Millis, leaseMs: Millis): Instant {
  return sent + (Math.min(authorityMs, leaseMs) * (1 - RHO)) / (1 + RHO)
}

/** Until when the program of a session may trust its locks, by its own clock, and why no longer. */
export class Trust {
  #until: Instant = Number.NEGATIVE_INFINITY

  readonly #guardMs: Millis
  readonly #pings = new Map<number, Ping>()
  #leaseMs: Millis = 0
  /** When the node last showed that it knows this session. */
  #heardAt: Instant = 0
  /** When the last ping was sent, by the program or its stand-in. */
  #askedAt: Instant = 0
  /** The longest pause between two pings after the one at `#confirmedAt`. */
  #pauseMs: Millis = 0
  /** When the ping was sent whose answer gave the present trust. */
  #confirmedAt: Instant = 0
  /** When the clock last lost time. */
  #jumpedAt: Instant = Number.NEGATIVE_INFINITY
  /** How the connection ended, as the port heard. */
  #end: SessionEnd | undefined

  /** `guardMs`: as in `ClientLimits`. */
  constructor(guardMs: Millis) {
    this.#guardMs = guardMs
  }

  get until(): Instant {
    return this.#until
  }

  begin(leaseMs: Millis, now: Instant): void {
    this.#leaseMs = leaseMs
    this.#heardAt = now
    this.#confirmedAt = now
    this.#askedAt = now
  }

  /** When the session ends, unless the node says something before. */
  get leaseUntil(): Instant {
    return this.#heardAt + this.#leaseMs
  }

  asked(call: number, ping: Ping): void {
    this.#noteAsked(ping.at)
    this.#pings.set(call, ping)
    const [oldest] = this.#pings.keys()
    if (this.#pings.size > PINGS_MAX && oldest !== undefined) this.#pings.delete(oldest)
  }

  /** Returns the ping that the node has answered, or `undefined` for one that does not count. */
  answered(call: number, authorityMs: Millis, now: Instant): Ping | undefined {
    // The session uses its own note of the sending time, not the one that the node returns.
    const ping = this.#pings.get(call)
    if (ping === undefined) return undefined
    this.#pings.delete(call)
    this.#heardAt = now
    this.#confirm(ping.at, trustUntil(ping.at, authorityMs, this.#leaseMs))
    return ping
  }

  heard(news: StandInNews): void {
    if (news.kind === 'moved') this.#onMoved()
    if (news.kind === 'ended') this.#end ??= news.end
    else if (news.kind === 'asked') this.#noteAsked(news.at)
    else if (news.at > this.#jumpedAt) {
      this.#heardAt = Math.max(this.#heardAt, news.at)
      this.#confirm(news.at, trustUntil(news.at, news.authorityMs, this.#leaseMs))
    }
  }

  /** The last node may stop promising from now on, so its promise counts no more. */
  #onMoved(): void {
    this.#until = Number.NEGATIVE_INFINITY
    this.#end = undefined
  }

  #noteAsked(at: Instant): void {
    this.#pauseMs = Math.max(this.#pauseMs, at - this.#askedAt)
    this.#askedAt = at
  }

  #confirm(askedAt: Instant, until: Instant): void {
    const trusted = until - this.#guardMs
    if (trusted <= this.#until) return
    this.#until = trusted
    this.#confirmedAt = askedAt
    this.#pauseMs = 0
  }

  /** Ends the trust, because the clock lost time or the session has ended. No earlier ping counts any more. */
  forget(now: Instant): void {
    this.#until = Number.NEGATIVE_INFINITY
    this.#pings.clear()
    this.#jumpedAt = now
  }

  /** Why the trust is over. The program is to blame if it sent no ping for most of the time since the last good one. */
  whyOver(now: Instant, usualPauseMs: Millis): SessionEnd {
    // A session expires because its program sends nothing, so the program is to blame.
    if (this.#end !== undefined && this.#end.reason !== 'session-expired') return this.#end
    const silentMs = Math.max(this.#pauseMs, now - this.#askedAt)
    if (silentMs <= Math.max((now - this.#confirmedAt) / 2, 1.25 * usualPauseMs)) {
      return { reason: 'connection-lost', detail: 'the node did not confirm the session in time' }
    }
    const seconds = (silentMs / 1_000).toFixed(1)
    const detail = `this program stood still, and sent no sign of life for ${seconds} s`
    return { reason: 'stalled', detail }
  }
}
