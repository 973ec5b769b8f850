/**
 * The session lease: until when the program may rely on its locks. Each pong renews it.
 *
 * Invariant: the lease expires on the client before the cluster can free the locks. So it is counted from
 * when the ping was sent, and shortened for clock drift, detected clock jumps and `guardMs`. If it were
 * counted from the pong's arrival, a pong delayed in the network or by a stall would let the program use a
 * lock already granted to another.
 *
 * The *base lease* ends with the node's own, and so shows the node's health. The session timeout adds an
 * *extension*, which only postpones the expiry (T1 in `failover.md`). A failover never shortens the lease (C2).
 */
import type { Instant, Millis } from '@holdfast/primitives'
import type { Event, LeaseNews } from '../contract/session-types.ts'
import type { SessionEnd } from '../model/end-reasons.ts'
import { maxPingInterval } from '../model/limits.ts'
import { ClockJumps } from './clock-jumps.ts'

/**
 * The clock drift that every client allows for, fixed by the wire protocol. The node subtracts the rest of
 * the cluster's `rho` from each duration that it sends. That covers a slewing time daemon, for older clients
 * too.
 */
const RHO = 0.01
/**
 * A node is suspected when the lease has not been renewed for this fraction of the base lease. The rest is the time left
 * for failover. A session with an extension has more time, and waits for up to twice as long.
 */
const SUSPECT_PART = 1 / 3
/** A healthy node renews within this fraction of the lease. It is also the usual interval of pings. */
const RENEWAL_PART = 1 / 5
/** Two pongs backed by the same node lease differ by less than this fraction of their duration. */
const GROWTH_PART = 1 / 20
/**
 * A node subtracts less for drift from a shorter lease. So even an unrenewed expiry creeps forward, but by
 * less than this fraction of the elapsed time.
 */
const CREEP_PART = 1 / 3
const PING_MS_MIN: Millis = 20
/** How much longer the interval between pings is while nothing depends on the base lease. */
export const RELAXED_PACE = 2.5
/** The interval between pings while the new node's lease has to catch up with the last one's. */
export const CATCH_UP_MS: Millis = 100
/** The event loop reads its sockets before it fires a timer of this length. */
export const SECOND_LOOK_MS: Millis = 20
const NEVER: Instant = Number.NEGATIVE_INFINITY

/** A ping without an answer. */
interface Ping {
  readonly call: number
  /** When it was sent. */
  readonly at: Instant
  /** The clock jumps since then. `at` is too coarse to tell a ping before a jump from one right after it. */
  lostMs?: Millis
  /** How many calls were sent before it, and how many of them were still unacknowledged. */
  readonly after: number
  readonly unread: number
}

/**
 * When the lease granted by a pong expires, on the client's clock.
 *
 * The node read the ping no earlier than the client sent it. From then on it keeps the session open for
 * `leaseMs`, and may act for `authorityMs`, both on its own clock. That clock may be the fastest allowed and
 * the client's the slowest. So the client scales the shorter duration down to expire in time even then (the
 * lease inequality).
 */
export function leaseExpiry(sent: Instant, authorityMs: Millis, leaseMs: Millis): Instant {
  return sent + (Math.min(authorityMs, leaseMs) * (1 - RHO)) / (1 + RHO)
}

/** An extended lease of `forMs`, for the ping at `at`. */
interface Extension {
  readonly at: Instant
  readonly forMs: Millis
  readonly until: Instant
}

const NONE: Extension = { at: 0, forMs: 0, until: NEVER }

/** What another thread needs to continue a lease. */
export type LeaseState = Pick<SessionLease, 'baseUntil' | 'extendedUntil' | 'lastGrant'>

/** Until then the lease has *slack*: so much time that neither pings nor the keepalive thread need hurry. */
export function slackUntil({ extendedUntil, lastGrant }: LeaseState): Instant {
  return extendedUntil - 2 * (lastGrant?.authorityMs ?? Infinity)
}

export class SessionLease {
  /** When the lease expires: the later of the next two. */
  until: Instant = NEVER
  baseUntil: Instant = NEVER
  /** The end of the extension that the program relies on, or of the lease that it has kept from its last route. */
  extendedUntil: Instant = NEVER
  /** The longest extension that the node has recorded. It counts only once the route is registered (T2). */
  offer: Extension = NONE
  /** The last lease grant that clearly extended all earlier ones, and when it was requested. */
  lastGrant: { readonly at: Instant; readonly authorityMs: Millis } | undefined
  /** When the ping was sent that the node has answered last. */
  ackedPingAt: Instant = NEVER
  roundTripMs: Millis = 0
  /** Why the lease is no longer renewed. */
  end: SessionEnd | undefined
  /** How many pings were sent since the last renewal. */
  pingsWithoutRenewal = 0
  /** 1, or `RELAXED_PACE`. */
  pace = 1
  /** True from a `confirm` until the new node's own grants last as long as the lease that the session has kept. */
  isCatchingUp = false
  readonly #guardMs: Millis
  #leaseMs: Millis = 0
  /** One ping may overtake another while the connection is full. */
  #pings: Ping[] = []
  /** Why the node's own lease is at risk, according to the last pong. */
  #threat: string | undefined
  #unrenewedSince: Instant = 0
  #grownTo: Instant = NEVER
  /** Set once the node's time is up. It is suspected only if it is still silent then. */
  #secondLookAt: Instant | undefined
  /** When the node last showed that it knows this session. */
  #knownAt: Instant = 0
  /** When the last ping was sent, by the program or its keepalive thread. */
  #pingSentAt: Instant = 0
  /** The send time of the ping behind the current lease, and the longest gap between two pings since. */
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
    this.#pingSentAt = now
  }

  /** Continues a lease that another thread has been granted. */
  adopt({ baseUntil, extendedUntil, lastGrant }: LeaseState): void {
    this.#set(baseUntil, extendedUntil)
    this.#grownTo = baseUntil
    this.lastGrant = lastGrant
  }

  /** Goes on relying on the last route's lease (C2). */
  keep(until: Instant): void {
    this.#extendTo(until)
    this.isCatchingUp = !this.covers(until)
  }

  /** True if this node has recorded a lease that lasts until then. */
  covers(until: Instant): boolean {
    return Math.max(this.baseUntil, this.offer.until) >= until
  }

  #set(baseUntil: Instant, extendedUntil: Instant): void {
    this.baseUntil = baseUntil
    this.extendedUntil = extendedUntil
    this.until = Math.max(this.baseUntil, this.extendedUntil)
  }

  #extendTo(until: Instant): void {
    this.#set(this.baseUntil, Math.max(this.extendedUntil, until))
  }

  /** When the session times out, even without locks, unless the node answers before. */
  get sessionTimeoutAt(): Instant {
    return this.#knownAt + this.#leaseMs
  }

  /** When the next ping is due at the latest. */
  get pingBy(): Instant {
    const usualMs = maxPingInterval(this.lastGrant?.authorityMs ?? Number.POSITIVE_INFINITY)
    // A node that is late gets no further pings.
    if (this.#pings.length > 0) return this.#pingSentAt + usualMs * this.pace
    if (this.isCatchingUp) return this.#pingSentAt + Math.min(usualMs, CATCH_UP_MS)
    // The survivor of two nodes on a store renews its own lease late, after it has evicted the other. At the
    // usual interval, the session could expire between that renewal and the next ping.
    const halfLeftMs = (this.until - this.#pingSentAt) / 2
    const mayHurry = this.pace === 1 && halfLeftMs >= PING_MS_MIN
    return this.#pingSentAt + (mayHurry ? Math.min(usualMs, halfLeftMs) : usualMs * this.pace)
  }

  asked(ping: Ping): void {
    this.#noteAsked(ping.at)
    this.#pings.push(ping)
    if (this.pingsWithoutRenewal === 0) this.#unrenewedSince = ping.at
    this.pingsWithoutRenewal += 1
  }

  #noteAsked(at: Instant): void {
    this.#confirmed.pauseMs = Math.max(this.#confirmed.pauseMs, at - this.#pingSentAt)
    this.#pingSentAt = at
  }

  /**
   * Applies a pong, and returns its ping. Uses the locally recorded send time, not the `sent` that the node
   * echoes.
   */
  answered(pong: Event<'pong'>, now: Instant): Ping | undefined {
    const { call, authorityMs, threat, extendedMs, offeredMs = extendedMs } = pong
    const index = this.#pings.findIndex((one) => one.call === call)
    const [ping] = index < 0 ? [] : this.#pings.splice(index, 1)
    if (ping === undefined) return undefined
    this.#knownAt = now
    this.#threat = threat
    this.ackedPingAt = ping.at
    this.roundTripMs = now - ping.at
    this.extend(ping.at, authorityMs, ping.lostMs ?? 0)
    if (offeredMs !== undefined) this.#noteOffer(ping.at, offeredMs, ping.lostMs ?? 0)
    if (extendedMs !== undefined) this.onRegistered()
    this.isCatchingUp &&= !this.covers(this.extendedUntil)
    return ping
  }

  #noteOffer(at: Instant, forMs: Millis, lostMs: Millis): void {
    const until = this.#expiryOf(at, forMs, lostMs)
    if (until > this.offer.until) this.offer = { at, forMs, until }
  }

  #expiryOf(askedAt: Instant, forMs: Millis, lostMs: Millis): Instant {
    return leaseExpiry(askedAt - lostMs, forMs, this.#leaseMs) - this.#guardMs
  }

  onRegistered(): void {
    this.#extendTo(this.offer.until)
  }

  /** Returns true when the lease was extended. */
  prolong(
    askedAt: Instant,
    forMs: Millis,
    lostMs: Millis = this.#jumps.lostSince(askedAt),
  ): boolean {
    const until = this.#expiryOf(askedAt, forMs, lostMs)
    if (forMs === 0 || until <= this.baseUntil) return false
    this.#set(until, this.extendedUntil)
    this.#confirmed = { at: askedAt, pauseMs: 0 }
    return true
  }

  /** Applies a pong's lease grant, and records it as a renewal if it clearly extends the lease. */
  extend(askedAt: Instant, authorityMs: Millis, lostMs?: Millis): void {
    if (!this.prolong(askedAt, authorityMs, lostMs)) return
    const until = this.baseUntil
    const creepMs = (askedAt - (this.lastGrant?.at ?? askedAt)) * CREEP_PART
    if (until <= this.#grownTo + Math.max(authorityMs * GROWTH_PART, creepMs)) return
    this.lastGrant = { at: askedAt, authorityMs }
    this.#grownTo = until
    this.pingsWithoutRenewal = 0
    this.#secondLookAt = undefined
  }

  /** Applies a lease update from another thread. */
  applyUpdate(update: LeaseNews): void {
    if (update.kind === 'ended') this.end ??= update.end
    else if (update.kind === 'asked') this.#noteAsked(update.at)
    else if (update.kind === 'extended') {
      // The thread may be on another route, so this says nothing of the offer of this one (T2).
      const until = this.#expiryOf(update.at, update.forMs, this.#jumps.lostSince(update.at))
      this.#extendTo(until)
    } else {
      this.#knownAt = Math.max(this.#knownAt, update.at)
      this.extend(update.at, update.authorityMs)
      if (update.authorityMs > 0 && update.isNewRoute) this.end = undefined
    }
  }

  /** The pings so far will get no answer, because the port has left their node. */
  dropPings(): void {
    this.#pings = []
  }

  /** Treats a clock jump as elapsed time: for the current lease, and for every grant in flight. */
  age(lostMs: Millis, now: Instant): void {
    this.#set(this.baseUntil - lostMs, this.extendedUntil - lostMs)
    this.#grownTo -= lostMs
    this.offer = { ...this.offer, until: this.offer.until - lostMs }
    this.#jumps.add(lostMs, now)
    for (const ping of this.#pings) ping.lostMs = (ping.lostMs ?? 0) + lostMs
  }

  /** True when this lease clearly expires later than the other. */
  outlasts(other: SessionLease): boolean {
    return this.baseUntil > other.baseUntil + (this.lastGrant?.authorityMs ?? 0) * GROWTH_PART
  }

  /**
   * From this time on the node is suspected to be hung or partitioned. Never reached while the program sends
   * no pings.
   */
  get stalledAt(): Instant | undefined {
    if (this.lastGrant === undefined || this.pingsWithoutRenewal === 0) return undefined
    // The pings of flow control come before a renewal is due, and prove nothing.
    const since = Math.max(this.#unrenewedSince, this.#renewalDueAt())
    const baseMs = this.lastGrant.authorityMs
    const spareMs = Math.min(2 * baseMs, Math.max(baseMs, this.until - since))
    return this.#secondLookAt ?? since + spareMs * SUSPECT_PART
  }

  /**
   * A program that is late has not read its sockets, and its ping may have been stuck in it. So before it blames the node,
   * it gives that as long as it was late itself.
   */
  isStalled(now: Instant): boolean {
    const lateMs = now - (this.stalledAt ?? Infinity)
    if (lateMs < 0 || this.#secondLookAt !== undefined) return lateMs >= 0
    const mostMs = (this.lastGrant?.authorityMs ?? 0) * RENEWAL_PART
    this.#secondLookAt = now + SECOND_LOOK_MS + Math.min(lateMs, mostMs)
    return false
  }

  #renewalDueAt(): Instant {
    return (this.lastGrant?.at ?? 0) + (this.lastGrant?.authorityMs ?? 0) * RENEWAL_PART
  }

  /**
   * Why the lease expired. The program is blamed if it sent no ping for most of the time since the last
   * successful one.
   */
  expiryReason(now: Instant, usualPauseMs: Millis): SessionEnd {
    // A session expires because its program sends nothing, so the program is to blame.
    if (this.end !== undefined && this.end.reason !== 'session-expired') return this.end
    if (this.#threat !== undefined) return { reason: 'authority-lost', detail: this.#threat }
    const silentMs = Math.max(this.#confirmed.pauseMs, now - this.#pingSentAt)
    if (silentMs <= Math.max((now - this.#confirmed.at) / 2, 1.25 * usualPauseMs * this.pace)) {
      return { reason: 'connection-lost', detail: 'the node did not confirm the session in time' }
    }
    const seconds = (silentMs / 1_000).toFixed(1)
    const detail = `this program stalled, and sent no keepalive for ${seconds} s`
    return { reason: 'stalled', detail }
  }
}
