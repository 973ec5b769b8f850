/** The names and labels of a semaphore's locks. Clients of all releases must agree on the names. */
import { permitLabel, permitsMax } from '@holdfast/lock-engine/internal'
import type { LockReport } from '@holdfast/session/internal'

/** Marks a lock as part of a semaphore. */
export function labelOf(slots: number): string {
  return `semaphore of ${slots}`
}

/** What one lock adds to the figures of its semaphore. */
export interface SemaphorePart {
  /** The name of the semaphore, in the form of `ResourceName.name`. */
  readonly name: string
  /** The size that this lock's program gave. The highest one counts. */
  readonly slots?: number
  /** Slots. */
  readonly inUse: number
  /** Callers. */
  readonly waiting: number
}

/** `undefined` for a lock that is no part of a semaphore. A slot that is a ticket has no label, and looks like any `order/1`. */
export function semaphorePartOf(lock: LockReport): SemaphorePart | undefined {
  const { resource, label, granted } = lock
  if (resource.path !== undefined) return undefined
  const [, name, slot, queue, size, line] = NAME.exec(resource.name) ?? []
  const slots = Number((label ?? permitLabel) === permitLabel ? size : LABEL.exec(label ?? '')?.[1])
  if (name === undefined || !(slots <= permitsMax)) return undefined
  const inUse = slot && granted ? 1 : 0
  // A caller may have any number of requests for slots, so it is counted in the queue. A single slot is its own queue.
  const isQueue = line !== undefined || (queue === undefined && slots === 1)
  const waits = isQueue ? granted === undefined : queue !== undefined && !hasUnits(lock, slots)
  return { name, slots, inUse, waiting: Number(waits) }
}

function hasUnits({ range }: LockReport, slots: number): boolean {
  return range !== undefined && range.end <= slots
}

const NAME = /^(.*)\/(?:([1-9]\d*)|(queue)-of-([1-9]\d*)|several|(line)-of-\d+)$/s
const LABEL = /^semaphore of ([1-9]\d*)$/
