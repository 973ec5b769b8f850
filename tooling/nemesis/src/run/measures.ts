import { names } from '../client/workload.ts'
import type { Use } from '../history/uses.ts'

/** A part of a run, in ms of the shared clock. */
export interface Span {
  readonly from: number
  readonly until: number
}

/** Returns the longest time, in ms, in which no client was granted a name that clients always compete for. */
export function longestStall(uses: readonly Use[], { from, until }: Span): number {
  const grants = Map.groupBy(uses, ({ name }) => name)
  const stalls = names.short.map((name) => {
    const times = (grants.get(name) ?? []).map(({ grantedAt = 0 }) => grantedAt)
    const inside = times.filter((at) => at > from && at < until).toSorted((a, b) => a - b)
    const marks = [from, ...inside, until]
    return Math.max(...marks.slice(1).map((at, index) => at - (marks[index] ?? at)))
  })
  return Math.max(...stalls)
}

/** Counts the failed calls by error code. */
export function countFailures(
  uses: readonly Use[],
  { from, until }: Span,
): Readonly<Record<string, number>> {
  const counts: Record<string, number> = {}
  for (const { failure, endedAt = 0 } of uses) {
    if (failure === undefined || endedAt < from || endedAt > until) continue
    counts[failure] = (counts[failure] ?? 0) + 1
  }
  return counts
}
