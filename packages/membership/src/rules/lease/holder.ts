import type { Instant, Millis, NodeName } from '@holdfast/primitives'
import { SENDS_MAX } from '../../model/limits.ts'
import { type Electorate, isQuorum } from '../../model/quorum.ts'
import { isSameTiming, leaseMs, type MembershipTiming } from '../../model/timing.ts'

/**
 * The member's side of a lease: until when it may act, on its own clock.
 *
 * Invariant: a lease expires before the grants that back it. It runs until s + L, where L is `leaseMs`, and a
 * quorum has echoed heartbeats sent at s or later. If it counted from the receipt of a grant instead, a
 * delayed reply could let the member act after the voters' grants had expired and its work was taken over.
 *
 * Why an evicted member cannot act: let member p of view e hold a lease from a quorum QL of e's voters. Let a
 * quorum QA of the same voters accept view e+1, without p. Some voter v is in both.
 *
 * - v stops granting in e when it accepts e+1, and reports the remaining time of its grant to p.
 * - The leader that activates e+1 waits that long. By the lease inequality (`leaseMs` in `timing.ts`), p's
 *   lease expires first.
 * - To renew, p would need another quorum, which also intersects QA.
 *
 * Why the lease stays valid when p is in both views (`onInstall` keeps it): only a later view without p ends
 * p's right to act.
 *
 * - While the voters stay the same, the quorum that accepts such a view intersects QL. Voters remember grants
 *   across epochs, so the activating leader learns of the old grant.
 * - When the voters change between e and e+1, no quorum of e's voters grants in e after the decision. So a
 *   lease from e expires within D (`promiseMs`) of the decision. Every activating leader waits for D from
 *   when it learned of the change (the "full wait").
 */
export interface LeaseHolder {
  /** Notes that a heartbeat with this number leaves now. */
  sent(sequence: number, now: Instant): void
  /** Notes that a voter has echoed the number of a heartbeat. Unknown numbers change nothing. */
  echoed(voter: NodeName, sequence: number, now: Instant): void
  /** Computes the end of the lease anew, for the voters of the installed view. */
  refresh(electorate: Electorate): void
  /**
   * Adapts to a new view. This process must be a member of it and, if it has a lease, of the view before
   * it.
   */
  onInstall(electorateChanged: boolean, timing: MembershipTiming): void
  /** Ends the lease. Echoes of heartbeats that were sent before count no more. */
  void(): void
  /** Ages the lease, and all heartbeats sent so far, by the length of a clock jump. */
  age(lostMs: Millis): void
  /** Lets no lease run past this instant. Default: no limit. */
  limit(ceiling: Instant): void
  /** When the heartbeat with this number was sent; `undefined` when its echoes count no more. */
  sentAt(sequence: number): Instant | undefined
  /** How long the last echo of each voter took. */
  readonly roundTrips: ReadonlyMap<NodeName, Millis>
  /** The instant at which the lease ends; `undefined` when there is none. */
  readonly until: Instant | undefined
}

export function createLeaseHolder(first: MembershipTiming): LeaseHolder {
  let timing = first
  let lengthMs = leaseMs(timing)
  const sends = new Map<number, Instant>()
  const supportedSince = new Map<NodeName, Instant>()
  const roundTrips = new Map<NodeName, Millis>()
  let until: Instant | undefined
  let ceiling = Number.POSITIVE_INFINITY

  return {
    roundTrips,
    sent(sequence, now) {
      sends.set(sequence, now)
      for (const [old, sentAt] of sends) {
        if (sends.size <= SENDS_MAX && now - sentAt <= timing.promiseMs) break
        sends.delete(old)
      }
    },
    echoed(voter, sequence, now) {
      const since = sends.get(sequence)
      if (since === undefined || now - since >= lengthMs) return
      roundTrips.set(voter, now - since)
      const before = supportedSince.get(voter)
      if (before === undefined || before < since) supportedSince.set(voter, since)
    },
    refresh(electorate) {
      const sentTimes = [...new Set(supportedSince.values())].sort((a, b) => b - a)
      for (const since of sentTimes) {
        const supporters = [...supportedSince.keys()].filter(
          (voter) => (supportedSince.get(voter) ?? Number.NEGATIVE_INFINITY) >= since,
        )
        if (!isQuorum(electorate, supporters)) continue
        const end = since + lengthMs
        if (until === undefined || until < end) until = end
        return
      }
    },
    onInstall(electorateChanged, next) {
      // Grants from the previous voters back the current lease, but no renewal.
      if (electorateChanged) supportedSince.clear()
      if (isSameTiming(timing, next)) return
      // The same holds for grants of another duration, including those in flight.
      supportedSince.clear()
      sends.clear()
      timing = next
      lengthMs = leaseMs(next)
    },
    void() {
      sends.clear()
      supportedSince.clear()
      until = undefined
    },
    age(lostMs) {
      backdate(sends, lostMs)
      backdate(supportedSince, lostMs)
      if (until !== undefined) until -= lostMs
    },
    limit(instant) {
      ceiling = instant
    },
    sentAt: (sequence) => sends.get(sequence),
    get until() {
      return until === undefined ? undefined : Math.min(until, ceiling)
    },
  }
}

function backdate<Key>(instants: Map<Key, Instant>, byMs: Millis): void {
  for (const [key, at] of instants) instants.set(key, at - byMs)
}
