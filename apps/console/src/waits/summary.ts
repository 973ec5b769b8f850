/** Sums up the holders and the waiting calls of a resource or a semaphore, so that each list has one row for it. */
import type { LockReport, ResourceName } from '@holdfast/client'
import { reservedFor } from '@holdfast/client/internal'
import { isAuxiliary, type Kind, kindOf } from './kinds.ts'
import { partOf, rowKeyOf, type Semaphores, semaphoreOf } from './semaphores.ts'

/** After this time without progress, a queue is worth a look, in ms. */
const LONG_MS = 5_000

/** One lock, as an operator sees it. */
export interface Summary {
  /** Unique among the rows. */
  readonly key: string
  readonly resource: ResourceName
  kind?: Kind
  /** The size of a semaphore. */
  slots?: number
  /** The blocking holder, or else the oldest. */
  holder?: LockReport
  /** For a semaphore: the slots in use. */
  holders: number
  /** How many requests and conversions wait. For a semaphore: how many callers. */
  waiting: number
  /** The call that has waited longest. */
  longest?: LockReport
  isInCircle: boolean
}

/** How many locks this one stands for, in a list with `first`. */
export function countOf({ alike = 0 }: LockReport): number {
  return 1 + alike
}

/** Counts the lock in its row. */
export function addTo(rows: Map<string, Summary>, lock: LockReport): void {
  const [key, kind, part] = [rowKeyOf(lock), kindOf(lock), partOf(lock)]
  const resource = semaphoreOf(lock) ?? lock.resource
  const row: Summary = rows.get(key) ?? { key, resource, holders: 0, waiting: 0, isInCircle: false }
  rows.set(key, row)
  if (kind !== undefined) row.kind = kind
  if (part?.slots !== undefined) row.slots = Math.max(row.slots ?? 0, part.slots)
  if (lock.granted !== undefined && !isAuxiliary(lock)) {
    row.holders += countOf(lock)
    if (row.holder === undefined || goesFirst(lock, row.holder)) row.holder = lock
  }
  const isWaiting = lock.queue !== 'granted'
  row.waiting += countOf(lock) * (part?.waiting ?? Number(isWaiting))
  if (isWaiting && lock.forMs > (row.longest?.forMs ?? -1)) row.longest = lock
}

/** The row of these locks, which are of one resource or semaphore. */
export function summaryOf(locks: readonly LockReport[]): Summary | undefined {
  const rows = new Map<string, Summary>()
  for (const lock of locks) addTo(rows, lock)
  return rows.values().next().value
}

/** A holder in NL blocks nobody. */
function goesFirst(lock: LockReport, other: LockReport): boolean {
  const order = Number(other.granted === 'NL') - Number(lock.granted === 'NL')
  return (order || lock.forMs - other.forMs) > 0
}

/** For a semaphore: `3 of 3 in use, 2 wait`. */
export function usageOf({ slots, holders, waiting }: Summary): string | undefined {
  const queue = waiting === 0 ? '' : `, ${waiting} ${waiting === 1 ? 'waits' : 'wait'}`
  return slots === undefined ? undefined : `${holders} of ${slots} in use${queue}`
}

/** True if the waiters only stand by to take over. */
export function hasStandbys({ kind }: Summary): boolean {
  return kind === 'election' || kind === 'runOnce'
}

/** True if the lock has changed hands lately, while that call waited for it. */
export function isMoving(holder: LockReport, longest: LockReport | undefined): boolean {
  return holder.queue === 'granted' && holder.forMs < Math.min(LONG_MS, longest?.forMs ?? 0)
}

/** True if a queue has not moved for long, and waiting is not its purpose. */
export function isSlow(row: Summary): boolean {
  const { kind, holder, longest } = row
  if (kind === 'semaphore' || hasStandbys(row) || (holder && reservedFor(holder))) return false
  return Math.min(longest?.forMs ?? 0, holder?.forMs ?? Infinity) >= LONG_MS
}

/**
 * Summarises a list lazily. Relies on a master listing each resource's locks consecutively. The parts of a
 * semaphore are scattered, so semaphores come last.
 */
export async function* summariesOf(
  locks: AsyncIterable<LockReport>,
  known?: Semaphores,
): AsyncIterable<Summary> {
  const [current, semaphores] = [new Map<string, Summary>(), new Map<string, Summary>()]
  const isShown = ({ kind, holders, waiting }: Summary): boolean =>
    kind !== 'web lock' || holders + waiting > 0
  for await (const listed of locks) {
    const lock = known?.mark(listed) ?? listed
    if (!current.has(rowKeyOf(lock))) {
      yield* [...current.values()].filter(isShown)
      current.clear()
    }
    addTo(partOf(lock) ? semaphores : current, lock)
  }
  yield* [...current.values(), ...semaphores.values()].filter(isShown)
}
