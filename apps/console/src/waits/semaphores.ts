/** A semaphore consists of a lock for each slot and of a queue. Operators see them as one. */
import type { LockQueryFilter, LockReport, ResourceName } from '@holdfast/client'
import { type SemaphorePart, semaphorePartOf } from '@holdfast/client/internal'
import { keyOf } from './keys.ts'

/** Begins the key of a semaphore's row, because a plain lock may have the same name. */
export const SEMAPHORE = 'semaphore'
/** With more locks to look up, one search among all names is cheaper. */
const LOOKUPS_MAX = 8

interface Marked extends LockReport {
  readonly semaphore?: SemaphorePart
}

/** What the lock adds to its semaphore. */
export function partOf(lock: Marked): SemaphorePart | undefined {
  return lock.semaphore ?? semaphorePartOf(lock)
}

/** The semaphore that the lock is a part of. */
export function semaphoreOf(lock: LockReport): ResourceName | undefined {
  const part = partOf(lock)
  return part && { space: lock.resource.space, name: part.name }
}

/** The same for all locks of one resource, or of one semaphore. */
export function rowKeyOf(lock: LockReport): string {
  const semaphore = semaphoreOf(lock)
  return semaphore ? SEMAPHORE + keyOf(semaphore) : keyOf(lock.resource)
}

/** All locks of one semaphore. */
export async function readSemaphore(
  semaphore: ResourceName,
  list: (filter: LockQueryFilter) => Promise<readonly LockReport[]>,
): Promise<readonly LockReport[]> {
  const [locks, known] = [await list({ ...searchFor(semaphore), first: 1 }), new Semaphores()]
  for (const lock of locks) known.note(lock)
  const key = SEMAPHORE + keyOf(semaphore)
  return locks.map((lock) => known.mark(lock)).filter((lock) => rowKeyOf(lock) === key)
}

/** The names that begin alike, such as `exports/1` and `exports/2`. */
interface Family extends ResourceName {
  /** The sizes that programs have given. Empty unless it is a semaphore. */
  readonly sizes: Set<number>
  readonly seen: Set<string>
}

/** The semaphores in a list. A slot that is a ticket has no label, so only the other locks show that it is one. */
export class Semaphores {
  readonly #families = new Map<string, Family>()

  note(lock: LockReport): void {
    const part = partOf(lock)
    const name = part?.name ?? slotOf(lock)?.name
    if (name === undefined) return
    const base = { space: lock.resource.space, name }
    const family: Family = this.#families.get(keyOf(base)) ?? {
      ...base,
      sizes: new Set(),
      seen: new Set(),
    }
    this.#families.set(keyOf(base), family)
    family.seen.add(lock.resource.name)
    if (part?.slots !== undefined) family.sizes.add(part.slots)
  }

  /** Makes `partOf` recognize a slot without a label. */
  mark(lock: LockReport): Marked {
    const slot = partOf(lock) ? undefined : slotOf(lock)
    if (slot === undefined) return lock
    const slots = Math.max(0, ...(this.#families.get(keyOf(slot))?.sizes ?? []))
    const semaphore = { name: slot.name, slots, inUse: lock.granted ? 1 : 0, waiting: 0 }
    return slot.number <= slots ? { ...lock, semaphore } : lock
  }

  /** Queries for the parts that a list of contended resources has left out, each with the keys that it is for. */
  *missing(): Iterable<readonly [LockQueryFilter, ReadonlySet<string>]> {
    for (const family of this.#families.values()) {
      const { space, seen } = family
      const names = namesOf(family).filter((name) => !seen.has(name))
      const keys = new Set(names.map((name) => keyOf({ space, name })))
      if (names.length > LOOKUPS_MAX) yield [searchFor(family), keys]
      else
        for (const name of names)
          yield [{ resource: { space: bytes(space), name: bytes(name) } }, keys]
    }
  }
}

function namesOf({ name, sizes }: Family): readonly string[] {
  return [
    ...[...sizes].map((size) => `${name}/queue-of-${size}`),
    ...Array.from({ length: Math.max(0, ...sizes) }, (_, at) => `${name}/${at + 1}`),
  ].filter(({ length }) => length <= 255)
}

function slotOf({ resource }: LockReport): (ResourceName & { number: number }) | undefined {
  const [, name, number] = /^(.*)\/([1-9]\d{0,3})$/s.exec(resource.name) ?? []
  if (name === undefined || resource.path !== undefined) return undefined
  return { space: resource.space, name, number: Number(number) }
}

function searchFor({ name }: ResourceName): LockQueryFilter {
  return { search: bytes(`${name}/`) }
}

function bytes(name: string): Uint8Array {
  return Buffer.from(name, 'latin1')
}
