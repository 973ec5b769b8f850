import type { Instant, Millis } from '@holdfast/primitives'
import { LEASE_GRANTS_MAX } from '../../model/limits.ts'
import type { Outstanding } from '../../model/messages.ts'
import { type ProcessId, processKey } from '../../model/view.ts'

/**
 * The voter's side of leases: to which processes it has granted one, and until when on its own clock.
 *
 * Invariant: `outstanding` covers every unexpired grant, across views and restarts. A member that is several
 * views behind may still hold a lease from an old grant. If a view change cleared the table, a leader that
 * evicts the member later would take over while that lease is valid.
 */
export interface Supporter {
  /** Grants the process a lease for `promiseMs` from now. Returns false when the table is full. */
  support(process: ProcessId, promiseMs: Millis, now: Instant): boolean
  outstanding(now: Instant): Outstanding
}

/**
 * A restarted voter has forgotten its earlier grants, so until `quarantineUntil` it reports a grant to every
 * process. `undefined` when there was no earlier incarnation.
 */
export function createSupporter(quarantineUntil: Instant | undefined): Supporter {
  const grants = new Map<string, { readonly process: ProcessId; readonly until: Instant }>()

  const forgetPast = (now: Instant): void => {
    for (const [key, { until }] of grants) if (until <= now) grants.delete(key)
  }

  return {
    support(process, promiseMs, now) {
      const key = processKey(process)
      const before = grants.get(key)
      if (grants.size >= LEASE_GRANTS_MAX) forgetPast(now)
      if (before === undefined && grants.size >= LEASE_GRANTS_MAX) return false
      // After a timing change, a shorter grant must not cut an earlier, longer one short.
      const until = Math.max(before?.until ?? now, now + promiseMs)
      grants.set(key, { process, until })
      return true
    },
    outstanding(now) {
      forgetPast(now)
      const members = [...grants.values()].map(({ process: { node, incarnation }, until }) => {
        return { node, incarnation, ms: until - now }
      })
      return { everyoneMs: Math.max(0, (quarantineUntil ?? now) - now), members }
    },
  }
}

/** How long a process may still rely on a voter's grant, on that voter's clock. */
export function outstandingFor(outstanding: Outstanding, process: ProcessId): Millis {
  const entry = outstanding.members.find(
    (member) => member.node === process.node && member.incarnation === process.incarnation,
  )
  return Math.max(outstanding.everyoneMs, entry?.ms ?? 0)
}
