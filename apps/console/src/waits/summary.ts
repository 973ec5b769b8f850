/** Sums up the holders and the waiting calls of a resource, so that each list has one row for it. */
import type { LockReport, ResourceName } from '@holdfast/client'
import { keyOf } from './waits.ts'

/** One lock, as an operator sees it. */
export interface Summary {
  readonly resource: ResourceName
  /** The blocking holder, or else the oldest. */
  holder?: LockReport
  holders: number
  /** How many requests and conversions wait. */
  waiting: number
  /** The call that has waited longest. */
  longest?: LockReport
  isInCircle: boolean
}

export function emptySummary(resource: ResourceName): Summary {
  return { resource, holders: 0, waiting: 0, isInCircle: false }
}

export function addTo(summary: Summary, lock: LockReport): void {
  if (lock.granted !== undefined) {
    summary.holders += 1
    if (summary.holder === undefined || goesFirst(lock, summary.holder)) summary.holder = lock
  }
  if (lock.queue === 'granted') return
  summary.waiting += 1
  if (lock.forMs > (summary.longest?.forMs ?? -1)) summary.longest = lock
}

/** A holder in NL blocks nobody. */
function goesFirst(lock: LockReport, other: LockReport): boolean {
  const order = Number(other.granted === 'NL') - Number(lock.granted === 'NL')
  return (order || lock.forMs - other.forMs) > 0
}

/** Summarises a list lazily. Relies on a master listing each resource's locks consecutively. */
export async function* summariesOf(locks: AsyncIterable<LockReport>): AsyncIterable<Summary> {
  let summary: Summary | undefined
  for await (const lock of locks) {
    if (summary !== undefined && keyOf(summary.resource) !== keyOf(lock.resource)) {
      yield summary
      summary = undefined
    }
    summary ??= emptySummary(lock.resource)
    addTo(summary, lock)
  }
  if (summary !== undefined) yield summary
}
