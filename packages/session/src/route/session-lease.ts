/**
 * The session lease granted by one node: until when the program may rely on its locks. Each pong renews it.
 *
 * Invariant: the lease expires on the client before the cluster can free the locks. So it is counted from
 * when the ping was sent, and shortened for clock drift, detected clock jumps and `guardMs`. If it were
 * counted from the pong's arrival, a pong delayed in the network or by a stall would let the program use a
 * lock already granted to another.
 *
 * The *base lease* ends with the node's own, and so shows the node's health. The session timeout adds an
 * *extension*, which only postpones the expiry (T1 in `moves.md`).
 */
import type { Instant, Millis } from '@holdfast/primitives'
import type { Event, StandInNews } from '../contract/session-types.ts'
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
 * A node is suspected when the lease has not been renewed for this fraction of its duration. The rest is the
 * time left for failover.
 */
const SUSPECT_PART = 1 / 3
/** A session that has another node's offer waits for its own until this fraction of the lease is left. */
const RESERVE_PART = 1 / 4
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

export class SessionLease {
  baseUntil: Instant = NEVER
  /** The extension that the program relies on. */
  extension: Extension = NONE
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
  /** As in `FailoverOptions`. The base lease still shows the node's health. */
  pinnedUntil: (() => Instant) | undefined
  readonly #guardMs: Millis
  /** The last route's extension, for as long as this route's offers count up to it (T5). */
  #inherited: Extension = NONE
  /** True when the last pong has brought an offer. Otherwise the node may have no entry for this route. */
  #hasOffer = false
  #leaseMs: Millis = 0
  /** One ping may overtake another while the connection is full. */
  #pings: Ping[] = []
  /** Why the node's own lease is at risk, according to the last pong. */
  #threat: string | undefined
  #unrenewedSince: Instant = 0
  #grownTo: Instant = NEVER
  #awaitedUntil: Instant = NEVER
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
  adopt({
    baseUntil,
    extension,
    lastGrant,
  }: Pick<SessionLease, 'baseUntil' | 'extension' | 'lastGrant'>): void {
    this.baseUntil = baseUntil
    this.#grownTo = baseUntil
    this.extension = extension
    this.offer = extension
    this.lastGrant = lastGrant
  }

  get until(): Instant {
    return this.pinnedUntil?.() ?? Math.max(this.baseUntil, this.extension.until)
  }

  /** When the session times out, even without locks, unless the node answers before. */
  get sessionTimeoutAt(): Instant {
    return Math.max(this.#knownAt + this.#leaseMs, this.pinnedUntil?.() ?? NEVER)
  }

  /** When the next ping is due at the latest. */
  get pingBy(): Instant {
    const usualMs = maxPingInterval(this.lastGrant?.authorityMs ?? Number.POSITIVE_INFINITY)
    // The survivor of two nodes on a store renews its own lease late, after it has evicted the other. At the
    // usual interval, the session could expire between that renewal and the next ping.
    const halfLeftMs = (this.baseUntil - this.#pingSentAt) / 2
    const mayHurry = this.#pings.length === 0 && halfLeftMs >= PING_MS_MIN
    // A busy node renews late. At the usual interval only one more ping could show that before it is suspected.
    const lateUntil = Math.max(this.stalledAt ?? NEVER, this.#awaitedUntil)
    const isLate = this.#pingSentAt >= this.#renewalDueAt() && this.#pingSentAt < lateUntil
    const hurriedMs = Math.min(isLate ? usualMs / 3 : usualMs, halfLeftMs)
    return this.#pingSentAt + (mayHurry ? hurriedMs : usualMs)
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
    this.#hasOffer = offeredMs !== undefined
    if (offeredMs !== undefined) this.#noteOffer(ping.at, offeredMs, ping.lostMs ?? 0)
    if (extendedMs !== undefined) this.onRegistered()
    // An agent delays its `confirm` until the lease is as long as before, so later offers must count, too.
    else this.inherit({ extension: this.#inherited })
    return ping
  }

  #noteOffer(at: Instant, forMs: Millis, lostMs: Millis): void {
    const until = leaseExpiry(at - lostMs, forMs, this.#leaseMs) - this.#guardMs
    if (until > this.offer.until) this.offer = { at, forMs, until }
  }

  onRegistered(): void {
    this.extension = this.offer
    this.#inherited = NONE
  }

  /**
   * Keeps the last route's extension through a failover (T5). Until this route is registered, some members wait for
   * the one and some for the other, so only the earlier expiry counts.
   *
   * Invariant: that holds only for the entry which the `move` carries, and so only while each pong since the
   * `confirm` has had an offer. A `move` without an entry removes the last route's, and leaves none. A later offer
   * begins a new registration, for which no member waits yet.
   */
  inherit(last: Pick<SessionLease, 'extension'>): void {
    const extension = this.#hasOffer ? last.extension : NONE
    this.#inherited = extension
    const earlier = extension.until < this.offer.until ? extension : this.offer
    if (earlier.until > this.extension.until) this.extension = earlier
  }

  /** Returns true when the lease was extended. */
  prolong(
    askedAt: Instant,
    forMs: Millis,
    lostMs: Millis = this.#jumps.lostSince(askedAt),
  ): boolean {
    const until = leaseExpiry(askedAt - lostMs, forMs, this.#leaseMs) - this.#guardMs
    if (forMs === 0 || until <= this.baseUntil) return false
    this.baseUntil = until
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
  }

  /** Applies a lease update from another thread. */
  applyUpdate(update: StandInNews): void {
    if (update.kind === 'moved') this.withdraw()
    if (update.kind === 'ended') this.end ??= update.end
    else if (update.kind === 'asked') this.#noteAsked(update.at)
    else if (update.kind === 'extended') {
      this.#noteOffer(update.at, update.forMs, this.#jumps.lostSince(update.at))
      this.onRegistered()
    } else {
      this.#knownAt = Math.max(this.#knownAt, update.at)
      this.extend(update.at, update.authorityMs)
    }
  }

  /** Discards all lease grants so far: they came from another node, or were made to a standby connection. */
  withdraw(): void {
    this.baseUntil = NEVER
    this.extension = NONE
    this.offer = NONE
    this.#inherited = NONE
    this.#hasOffer = false
    this.#grownTo = NEVER
    this.lastGrant = undefined
    this.end = undefined
  }

  /** The pings so far will get no answer, because the port has left their node. */
  dropPings(): void {
    this.#pings = []
  }

  /** Treats a clock jump as elapsed time: for the current lease, and for every grant in flight. */
  age(lostMs: Millis, now: Instant): void {
    this.baseUntil -= lostMs
    this.#grownTo -= lostMs
    this.extension = { ...this.extension, until: this.extension.until - lostMs }
    this.offer = { ...this.offer, until: this.offer.until - lostMs }
    this.#inherited = { ...this.#inherited, until: this.#inherited.until - lostMs }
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
    return (
      Math.max(this.#unrenewedSince, this.#renewalDueAt()) +
      this.lastGrant.authorityMs * SUSPECT_PART
    )
  }

  /** Gives a suspected node up to `forMs` more to renew the lease. Returns the end of that time. */
  awaitRenewal(forMs: Millis): Instant {
    const reserveMs = (this.lastGrant?.authorityMs ?? 0) * RESERVE_PART
    this.#awaitedUntil = Math.min((this.stalledAt ?? Infinity) + forMs, this.baseUntil - reserveMs)
    return this.#awaitedUntil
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
    if (silentMs <= Math.max((now - this.#confirmed.at) / 2, 1.25 * usualPauseMs)) {
      return { reason: 'connection-lost', detail: 'the node did not confirm the session in time' }
    }
    const seconds = (silentMs / 1_000).toFixed(1)
    const detail = `this program stalled, and sent no keepalive for ${seconds} s`
    return { reason: 'stalled', detail }
  }
}
