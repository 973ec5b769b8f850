/**
 * What the processes of one pod have seen of the record. The pod keeps this, so no restore of the store brings
 * back an old one. That lets a new container continue the start-up delay, which the journal must not do.
 *
 * Invariant: a watch consists of reads by non-members that found one stamp, at most `usualMs` apart.
 * A single process knows no more. In a longer gap, a cluster could have started and lost its record to a
 * restore. A member's reads do not count, because the delay must also outlast its clients' leases.
 */
import type { Instant } from '@holdfast/primitives'
import type { RegisterRequest } from '../model/outputs.ts'
import { precedes, type SharedRecord, versionOf } from '../model/shared-record.ts'

/** What the processes of one pod have seen of the cluster's record. */
export interface LastSeen {
  /** The era and the sequence number of the newest record. */
  readonly era: number
  readonly serial: number
  readonly watch?: { readonly stamp: string; readonly since: Instant; readonly until: Instant }
}

/** `record`: what the request has found or written. `now`: by a monotonic clock of the whole pod. */
export function nextLastSeen(
  last: LastSeen | undefined,
  { seat, swap, withinMs, usualMs = withinMs }: RegisterRequest,
  record: SharedRecord | undefined,
  now: Instant,
): LastSeen {
  const stamp = record?.stamp ?? ''
  const isOwn = swap?.next.stamp === stamp
  const { era, serial } = last && !isOwn && isRolledBack(last, record) ? last : versionOf(record)
  if (seat !== undefined || isOwn) return { era, serial }
  const watch = last?.watch
  const goesOn = watch?.stamp === stamp && watch.until <= now && now - watch.until <= usualMs
  return { era, serial, watch: { stamp, since: goesOn ? watch.since : now, until: now } }
}

/** True when the pod has seen a newer record. The dead members of this one may then have successors. */
export function isRolledBack(seen: LastSeen, record: SharedRecord | undefined): boolean {
  return precedes(versionOf(record), seen)
}
