/**
 * Finds programs that wait for their own locks. Without owners, reports do not say which task made a call. So
 * a lock counts if its holder could have made one of the waiting calls after acquiring it.
 */
import type { LockReport } from '@holdfast/client'
import { keyOf, keyOfSession, type Step, type Wait } from './waits.ts'

/** How far the times of two reports may be apart, beyond the time that the list took, in ms. */
const SKEW_MS = 250

/** At most one cycle per session. `waits` is sorted longest first; `taken` are the steps of other cycles. */
export function findSelfCycles(
  waits: readonly Wait[],
  taken: readonly Step[],
  readingMs: number,
): readonly (readonly Step[])[] {
  const used = new Set(taken.flatMap(({ call, blocker }) => [call, blocker]))
  const own = waits.flatMap(({ call, holders }) => {
    const blocker = holders.find((one) => isOwn(one, call) && !used.has(one))
    return blocker === undefined || used.has(call) ? [] : [{ call, blocker }]
  })
  const longest = new Map(waits.toReversed().map(({ call }) => [keyOf(call.resource), call]))
  const isFirst = ({ call }: Step): boolean => longest.get(keyOf(call.resource)) === call
  const skewMs = SKEW_MS + readingMs
  return [...Map.groupBy(own, ({ call }) => keyOfSession(call)).values()]
    .map((steps) => {
      const stuck = stuckAmong(steps, skewMs)
      const cycle = [...Map.groupBy(stuck, ({ blocker }) => blocker).values()].flatMap((all) =>
        all.slice(0, 1),
      )
      // Tasks often queue for one lock. That counts only while the queue has not advanced and their call is
      // first in it.
      return cycle.length > 1 ? cycle : stuckAmong(cycle.filter(isFirst), skewMs)
    })
    .filter((cycle) => cycle.length > 0)
    .sort((a, b) => Number(b.length > 1) - Number(a.length > 1))
}

function isOwn(holder: LockReport, call: LockReport): boolean {
  return holder.orphan !== true && keyOfSession(holder) === keyOfSession(call)
}

/** Repeatedly drops steps whose holder cannot have made any of the remaining calls, until a fixed point. */
function stuckAmong(all: readonly Step[], skewMs: number): readonly Step[] {
  for (let steps = all; ; ) {
    // The shortest wait of each owner, and under `undefined` the shortest of all.
    const shortest = new Map<string | undefined, number>()
    for (const { call } of steps) shortest.set(call.owner, call.forMs).set(undefined, call.forMs)
    const rest = steps.filter(
      ({ blocker }) => (shortest.get(blocker.owner) ?? Infinity) <= blocker.forMs + skewMs,
    )
    if (rest.length === steps.length) return rest
    steps = rest
  }
}
