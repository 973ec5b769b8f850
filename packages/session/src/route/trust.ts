/**
 * Until when a program may trust its locks by the word of one node. Each pong extends that time. The session counts from the
 * sending of the ping, so a late pong cannot make the program trust longer than the node keeps the locks.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import type { Event, StandInNews } from '../contract/session-words.ts'
import type { SessionEnd } from '../model/ends.ts'
import { pauseWithin } from '../model/limits.ts'
import { ClockJumps } from './clock-jumps.ts'

/**
 * The clock drift that each client allows for, which is a part of the wire protocol. The node subtracts the rest of the
 * cluster's `rho` from each length that it sends. That covers a slewing time daemon, also for older clients.
 */
const RHO = 0.01
/** A promise that has not grown for this part of its length belongs to a node in trouble. The rest is the time to move. */
const PATIENCE_PART = 1 / 3
/** Two pongs that rest on the same lease differ by less than this part of their length. */
const GROWTH_PART = 1 / 20
/** A node takes less off a shorter promise for drift. So its end creeps on, but by less than this part of the time that passes. */
const CREEP_PART = 1 / 3
const NEVER: Instant = Number.NEGATIVE_INFINITY

/** A ping without an answer. */
interface Ping {
  readonly call: number
  /** When it was sent. */
  readonly at: Instant
  /** What the clock has missed since. `at` is too coarse to tell a ping before a jump from one right after it. */
  lostMs?: Millis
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

export class Trust {
  until: Instant = NEVER
  /** The last promise that was clearly longer than all before it, and when the node was asked for it. */
  promise: { readonly at: Instant; readonly authorityMs: Millis } | undefined
  /** When the ping was sent that the node has answered last. */
  heardAt: Instant = NEVER
  roundTripMs: Millis = 0
  /** Why the promise grows no more. */
  end: SessionEnd | undefined
  /** How many pings were sent since the promise has last grown. */
  pingsInVain = 0
  readonly #guardMs: Millis
  #leaseMs: Millis = 0
  /** One ping may pass another while the connection is full. */
  #pings: Ping[] = []
  /** What the last pong said against the node's lease. */
  #threat: string | undefined
  #inVainSince: Instant = 0
  #grownTo: Instant = NEVER
  /** When the node last showed that it knows this session. */
  #knownAt: Instant = 0
  /** When the last ping was sent, by the program or its stand-in. */
  #askedAt: Instant = 0
  /** When the ping was sent whose answer gave the present trust, and the longest pause between two pings since. */
  #confirmed = { at: 0, pauseMs: 0 }
  readonly #jumps = new ClockJumps()

  /** `guardMs`: as in `ClientLimits`. */
  constructor(guardMs: Millis) {
    this.#guardMs = guardMs
  }

  begin(leaseMs: Millis, now: Instant): void {
    this.#leaseMs = leaseMs
    this.#knownAt = now
    this.#confirmed.at = now
    this.#askedAt = now
  }

  /** When the session ends, unless the node says something before. */
  get leaseUntil(): Instant {
    return this.#knownAt + this.#leaseMs
  }

  /** When the next ping is due at the latest. */
  get pingBy(): Instant {
    return this.#askedAt + pauseWithin(this.promise?.authorityMs ?? Number.POSITIVE_INFINITY)
  }

  asked(ping: Ping): void {
    this.#noteAsked(ping.at)
    this.#pings.push(ping)
    if (this.pingsInVain === 0) this.#inVainSince = ping.at
    this.pingsInVain += 1
  }

  #noteAsked(at: Instant): void {
    this.#confirmed.pauseMs = Math.max(this.#confirmed.pauseMs, at - this.#askedAt)
    this.#askedAt = at
  }

  /** Returns the ping that the node has answered. The session uses its own note of the time, and not the node's `sent`. */
  answered({ call, authorityMs, threat }: Event<'pong'>, now: Instant): Ping | undefined {
    const index = this.#pings.findIndex((one) => one.call === call)
    const [ping] = index < 0 ? [] : this.#pings.splice(index, 1)
    if (ping === undefined) return undefined
    this.#knownAt = now
    this.#threat = threat
    this.heardAt = ping.at
    this.roundTripMs = now - ping.at
    this.extend(ping.at, authorityMs, ping.lostMs ?? 0)
    return ping
  }

  /** Returns true when the trust has grown. */
  prolong(
    askedAt: Instant,
    forMs: Millis,
    lostMs: Millis = this.#jumps.lostSince(askedAt),
  ): boolean {
    const until = trustUntil(askedAt - lostMs, forMs, this.#leaseMs) - this.#guardMs
    if (forMs === 0 || until <= this.until) return false
    this.until = until
    this.#confirmed = { at: askedAt, pauseMs: 0 }
    return true
  }

  /** Takes the promise of a pong, which also shows how much a healthy node promises. */
  extend(askedAt: Instant, authorityMs: Millis, lostMs?: Millis): void {
    if (!this.prolong(askedAt, authorityMs, lostMs)) return
    const { until } = this
    const creepMs = (askedAt - (this.promise?.at ?? askedAt)) * CREEP_PART
    if (until <= this.#grownTo + Math.max(authorityMs * GROWTH_PART, creepMs)) return
    this.promise = { at: askedAt, authorityMs }
    this.#grownTo = until
    this.pingsInVain = 0
  }

  /** Takes the news of a port that moves the session by itself. */
  heard(news: StandInNews): void {
    if (news.kind === 'moved') this.withdraw()
    if (news.kind === 'ended') this.end ??= news.end
    else if (news.kind === 'asked') this.#noteAsked(news.at)
    else {
      this.#knownAt = Math.max(this.#knownAt, news.at)
      this.extend(news.at, news.authorityMs)
    }
  }

  /** The promises so far count no more: they were those of another node, or were made to a spare. */
  withdraw(): void {
    this.until = NEVER
    this.#grownTo = NEVER
    this.promise = undefined
    this.end = undefined
  }

  /** The pings so far will get no answer, because the port has left their node. */
  dropPings(): void {
    this.#pings = []
  }

  /** Counts time that the clock may have missed as elapsed: for the present promise, and for each that is on its way. */
  age(lostMs: Millis, now: Instant): void {
    this.until -= lostMs
    this.#grownTo -= lostMs
    this.#jumps.add(lostMs, now)
    for (const ping of this.#pings) ping.lostMs = (ping.lostMs ?? 0) + lostMs
  }

  /** True when this node promises clearly more than that one. */
  outlasts(other: Trust): boolean {
    return this.until > other.until + (this.promise?.authorityMs ?? 0) * GROWTH_PART
  }

  /** From then on the node counts as hung or cut off. A program that sends no pings never gets there. */
  get stalledAt(): Instant | undefined {
    if (this.promise === undefined || this.pingsInVain === 0) return undefined
    return this.#inVainSince + this.promise.authorityMs * PATIENCE_PART
  }

  /** Why the trust is over. The program is to blame if it sent no ping for most of the time since the last good one. */
  whyOver(now: Instant, usualPauseMs: Millis): SessionEnd {
    // A session expires because its program sends nothing, so the program is to blame.
    if (this.end !== undefined && this.end.reason !== 'session-expired') return this.end
    if (this.#threat !== undefined) return { reason: 'authority-lost', detail: this.#threat }
    const silentMs = Math.max(this.#confirmed.pauseMs, now - this.#askedAt)
    if (silentMs <= Math.max((now - this.#confirmed.at) / 2, 1.25 * usualPauseMs)) {
      return { reason: 'connection-lost', detail: 'the node did not confirm the session in time' }
    }
    const seconds = (silentMs / 1_000).toFixed(1)
    const detail = `this program stood still, and sent no sign of life for ${seconds} s`
    return { reason: 'stalled', detail }
  }
}
