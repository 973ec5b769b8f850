import type { Instant, Millis } from '@holdfast/primitives'
import { PROMISES_MAX } from '../../model/limits.ts'
import type { Outstanding } from '../../model/messages.ts'
import { type ProcessId, processKey } from '../../model/view.ts'

/**
 * The voter's side of leases: which processes it promised to support, and until when by its own clock.
 *
 * The table outlives views. A member that is several views behind may still have a lease that an old
 * promise backs. The leader that evicts such a member later must learn of that promise.
 */
export interface Supporter {
  /** Promises to support the process for `promiseMs` from now. Returns false when the table is full. */
  support(process: ProcessId, promiseMs: Millis, now: Instant): boolean
  outstanding(now: Instant): Outstanding
}

/**
 * A restarted voter has forgotten the promises of its earlier start. So until `quarantineUntil` it reports a promise to
 * every process. `undefined` when there was no earlier start.
 */
export function createSupporter(quarantineUntil: Instant | undefined): Supporter {
  const promises = new Map<string, { readonly process: ProcessId; readonly until: Instant }>()

  const forgetPast = (now: Instant): void => {
    for (const [key, { until }] of promises) if (until <= now) promises.delete(key)
  }

  return {
    support(process, promiseMs, now) {
      const key = processKey(process)
      const before = promises.get(key)
      if (promises.size >= PROMISES_MAX) forgetPast(now)
      if (before === undefined && promises.size >= PROMISES_MAX) return false
      // After a change of the timing, a shorter promise takes nothing from an earlier, longer one.
      const until = Math.max(before?.until ?? now, now + promiseMs)
      promises.set(key, { process, until })
      return true
    },
    outstanding(now) {
      forgetPast(now)
      const members = [...promises.values()].map(({ process: { node, incarnation }, until }) => {
        return { node, incarnation, ms: until - now }
      })
      return { everyoneMs: Math.max(0, (quarantineUntil ?? now) - now), members }
    },
  }
}

/** How long a process may still rely on the promise of a voter, by that voter's clock. */
export function outstandingFor(outstanding: Outstanding, process: ProcessId): Millis {
  const entry = outstanding.members.find(
    (member) => member.node === process.node && member.incarnation === process.incarnation,
  )
  return Math.max(outstanding.everyoneMs, entry?.ms ?? 0)
}
