/**
 * The deadlines of a graceful shutdown, and the cap on session leases granted during it.
 *
 * Invariant: no base lease granted during shutdown extends past the node's final deadline. The next view
 * does not wait for those leases of a node that left gracefully, so a longer lease would let its client keep
 * using a lock that a new master has granted again. It does wait for extensions, which are in the registry.
 *
 * The node leaves once the new masters have opened its trees and its sessions have no locks. The wait has two
 * phases:
 *
 * 1. The drain period, in which sessions finish or fail over. It restarts while locks still change nodes, for
 *    up to a minute. While a program may yet fail over, it lasts as long as the shutdown's time limit allows.
 * 2. At most the longest session lease, or the drain period if that is longer. The leases on the remaining
 *    locks expire meanwhile.
 *
 * After a crash, the other nodes wait for `nodeLeaseMs` (the timing's `promiseMs`), less the age of the last
 * heartbeat. A graceful shutdown passes a lock on sooner if its session has nowhere to go. So the
 * default drain period is a fraction of `nodeLeaseMs`, and session leases extend only slightly beyond it.
 */

import type { View } from '@holdfast/membership'
import type { Epoch, Instant, Millis } from '@holdfast/primitives'

/** The default drain period, as a fraction of `nodeLeaseMs`. */
const DRAIN_FRACTION = 7 / 12
/**
 * Caps that default: long enough for a distant client to fail over, short enough for a daemon to exit within
 * its usual 5 s.
 */
const DRAIN_MS_MAX: Millis = 3_500
/**
 * Session leases extend to this multiple of the drain period, so that a failover can still start at its very
 * end.
 */
const LEASE_DRAIN_FACTOR = 4 / 3
/** The drain period stops restarting after this much total extension. */
const FAILOVER_MS_MAX: Millis = 60_000
/** The wait for programs ends at least this long before the time limit, for the last leases and the leave message. */
const RESERVE_MS: Millis = 2_000
/** The rest of the time limit is for the leave message. */
const HANDOVER_FRACTION = 0.85
/** Even without a time limit, a program that never fails over must not keep the node for ever. */
const WITHIN_MS_MAX: Millis = 600_000

/**
 * A slow migration of at least this many locks justifies longer leases. With fewer, slowness only indicates a
 * busy host.
 */
const MANY_LOCKS = 1_000

/**
 * The longest that a closed session's base lease may remain valid. It may have been granted under the previous
 * timing.
 */
export function longestSessionLeaseMs({ timing, former }: Pick<View, 'timing' | 'former'>): Millis {
  return Math.max(timing.promiseMs, former?.promiseMs ?? 0)
}

export class ShutdownDeadlines {
  readonly #givenDrainMs: Millis | undefined
  #drainMs: Millis = 0
  readonly #nodeLeaseMs: () => Millis
  readonly #longestLeaseMs: () => Millis
  /**
   * The maximum over all views since shutdown began. An admin command can shorten the timing, but not leases
   * already granted.
   */
  #longestLeaseSeenMs: Millis = 0
  #startedAt: Instant | undefined
  #prolongedMs: Millis = 0
  #movedAt: Instant = Number.NEGATIVE_INFINITY
  /** The latest end of the wait for programs that the time limit allows. */
  #mayWaitUntil: Instant = Number.NEGATIVE_INFINITY
  #waitsUntil: Instant = Number.NEGATIVE_INFINITY
  #postponedTo: Instant = Number.NEGATIVE_INFINITY
  #handoverEndsAt: Instant = Number.POSITIVE_INFINITY
  #isDrainTimeOver = false
  #hasManyLocks = false
  /** True once the node has sent its leave message. */
  isGone = false
  /** The last view in which every member that stays has opened the resources of this node. */
  handedOverIn: Epoch | undefined

  /** `longestLeaseMs`: see `longestSessionLeaseMs`. */
  constructor(
    drainMs: Millis | undefined,
    nodeLeaseMs: () => Millis,
    longestLeaseMs: () => Millis,
  ) {
    this.#longestLeaseMs = longestLeaseMs
    this.#givenDrainMs = drainMs
    this.#nodeLeaseMs = nodeLeaseMs
  }

  get isHandedOver(): boolean {
    return this.handedOverIn !== undefined
  }

  get isDrainTimeOver(): boolean {
    return this.#isDrainTimeOver
  }

  get underWay(): boolean {
    return this.#startedAt !== undefined
  }

  /** Starts the shutdown of a node with `locks` locks. Returns false if it has already started. */
  start(locks: number, now: Instant, withinMs: Millis = 0): boolean {
    if (this.underWay) return false
    this.#hasManyLocks = locks >= MANY_LOCKS
    this.#drainMs =
      this.#givenDrainMs ?? Math.min(DRAIN_MS_MAX, Math.round(DRAIN_FRACTION * this.#nodeLeaseMs()))
    this.#startedAt = now
    if (withinMs > 0) this.#handoverEndsAt = now + HANDOVER_FRACTION * withinMs
    const waitMs = Math.min(withinMs, WITHIN_MS_MAX) - Math.max(RESERVE_MS, this.#drainMs)
    if (this.#givenDrainMs === undefined && waitMs > 0) this.#mayWaitUntil = now + waitMs
    return true
  }

  /**
   * Extends the drain period while `isNeeded`. The wait never ends in the past, so the second phase covers
   * each lease that was granted during it.
   */
  waitForPrograms(isNeeded: () => boolean, now: Instant): void {
    if (this.#isDrainTimeOver || now >= this.#mayWaitUntil) return
    this.#waitsUntil = isNeeded() ? this.#mayWaitUntil : Math.min(this.#waitsUntil, now)
  }

  /** What remains of the drain period at least, in ms. `undefined` unless shutting down. */
  leavesIn(now: Instant): Millis | undefined {
    if (this.#startedAt === undefined) return undefined
    return Math.max(0, this.#startedAt + this.#drainMs - now)
  }

  /**
   * True when sessions should not wait for the handover any longer: after the first third of the drain period. The
   * handover of many locks takes longer by nature, and restarts that period.
   */
  isLate(now: Instant, isHandingOver: boolean): boolean {
    if (this.#hasManyLocks && isHandingOver) return this.#prolongedMs >= FAILOVER_MS_MAX / 4
    return this.#prolongedMs > 0 || (this.leavesIn(now) ?? this.#drainMs) <= (2 / 3) * this.#drainMs
  }

  /**
   * The longest session lease that may be granted now, in ms. It never extends past the node's final
   * deadline, because no view waits for the node after that. It is shorter unless a long migration is in
   * progress, since sessions end with the drain period.
   */
  maxLeaseMs(now: Instant, willSave: boolean): Millis {
    if (this.#startedAt === undefined) return Number.POSITIVE_INFINITY
    const isSlow = this.#hasManyLocks && this.#movedAt - this.#startedAt >= this.#drainMs / 8
    const isLongMove = willSave || isSlow || this.#prolongedMs > 0
    const lengthMs =
      isLongMove || this.#isDrainTimeOver ? this.#stayMsMax : LEASE_DRAIN_FACTOR * this.#drainMs
    return Math.max(0, this.#countsFrom + lengthMs - now)
  }

  /**
   * Restarts an elapsed drain period if locks migrated during its second half, and returns true if so. That
   * half bridges the gap between remastering resources and the failover of sessions.
   */
  prolong(isMoving: boolean, now: Instant): boolean {
    if (isMoving) this.#movedAt = now
    if (this.#isDrainTimeOver || this.isGone || this.leavesIn(now) !== 0) return false
    if (now - this.#movedAt > this.#drainMs / 2 || this.#prolongedMs >= FAILOVER_MS_MAX)
      return false
    this.#prolongedMs += now - (this.#startedAt ?? now)
    this.#startedAt = now
    return true
  }

  /** Returns true exactly once, when the drain period ends. */
  endsDrainTime(now: Instant): boolean {
    if (this.#isDrainTimeOver || this.leavesIn(now) !== 0 || now < this.#waitsUntil) return false
    this.#isDrainTimeOver = true
    return true
  }

  /** The caller stays beyond the final deadline, which lengthens no lease. Returns true once a second. */
  postpone(now: Instant): boolean {
    if (now < this.#postponedTo) return false
    this.#postponedTo = now + 1_000
    return true
  }

  /** True when the caller is about to stop the node, which the others would take for a crash. */
  isOutOfTime(now: Instant): boolean {
    return now >= this.#handoverEndsAt
  }

  /** True once: when the node may leave. `isDone`: the node masters nothing, and its sessions have no locks. */
  mayGo(isDone: boolean, now: Instant): boolean {
    if (this.#startedAt === undefined || this.isGone) return false
    this.isGone = isDone || now >= this.#countsFrom + this.#stayMsMax
    return this.isGone
  }

  deadline(): Instant | undefined {
    if (this.#startedAt === undefined || this.isGone) return undefined
    if (this.#isDrainTimeOver)
      return Math.max(this.#countsFrom + this.#stayMsMax, this.#postponedTo)
    return Math.max(this.#startedAt + this.#drainMs, this.#waitsUntil)
  }

  /** The start of the drain period, postponed by the wait for programs. */
  get #countsFrom(): Instant {
    return Math.max(this.#startedAt ?? 0, this.#waitsUntil - this.#drainMs)
  }

  /** The combined length of both phases. */
  get #stayMsMax(): Millis {
    this.#longestLeaseSeenMs = Math.max(this.#longestLeaseSeenMs, this.#longestLeaseMs())
    return this.#drainMs + Math.max(this.#drainMs, this.#longestLeaseSeenMs)
  }
}
