/**
 * The orphans and value blocks that the previous incarnation has saved, as far as they are still true.
 * Every write of the record carries them, so a start loses none, however it ends.
 *
 * Invariant (K6): whatever ends leaves this state in the same turn, and sessions get no event until the disk has that
 * change. Otherwise a crash would bring back an orphan that a program has purged.
 */
import { asStale } from '@holdfast/lock-engine'
import {
  claimOfSaved,
  type SavedLock,
  type SavedSession,
  type SavedValue,
} from '@holdfast/lock-engine/internal'
import type { AttachedItem } from '@holdfast/membership/internal'
import type { Program } from '@holdfast/session/internal'
import type { SessionNumber } from '../model/inputs.ts'

/**
 * Session numbers for restored orphans start here, far above any that an incarnation assigns in its first
 * seconds.
 */
const FIRST_RESTORED: SessionNumber = 1_000_000_000

/** In locks: five writes of the largest state, or days of writes for a small one. */
const REWRITES_MAX = 2 ** 18

/** A saved session and its client's identity. */
export interface SavedProgram extends SavedSession {
  readonly program?: Program
  /** The id of a listed session. */
  readonly id?: string
}

/** What a graceful shutdown saves beside the list of sessions. */
export interface SavedLocks {
  readonly orphans?: readonly SavedProgram[]
  /** Only from 0.4.0: tickets and markers, with the TTL that was left at the save. */
  readonly reservations?: readonly AttachedItem[]
  readonly values?: readonly SavedValue[]
  /**
   * True if every resource missing from `values` had an empty value block, so that a million plain locks take
   * no space.
   */
  readonly hasAllValues?: boolean
}

export class CarriedState {
  /** By the session under which the engine gets them. Each has either `locks` or `bequests`. */
  readonly programs: Map<SessionNumber, SavedProgram> = new Map()
  /** They stay until the log of reservations has them. */
  reservations: readonly AttachedItem[] = []
  /** The tickets that releases before 0.4.0 have saved as orphans. They stay as long. */
  tickets: readonly SavedLock[] = []
  /** `undefined` once no value block here counts as valid. */
  values: Pick<SavedLocks, 'values' | 'hasAllValues'> | undefined
  /** True while something has ended, and no write has begun since. */
  hasShrunk = false
  #rewrites = 0

  load({ orphans = [], reservations = [], values, hasAllValues }: SavedLocks): void {
    const add = (one: SavedProgram): unknown =>
      this.programs.set(FIRST_RESTORED + this.programs.size, one)
    for (const { bequests, ...one } of orphans) {
      const locks = one.locks.filter(({ handOver }) => handOver === undefined)
      if (locks.length > 0) add({ ...one, locks })
      if (bequests !== undefined) add({ ...one, locks: [], bequests })
    }
    this.reservations = reservations
    this.tickets = orphans.flatMap(({ locks }) => locks.filter(({ handOver }) => handOver))
    if (values === undefined && hasAllValues === undefined && this.isEmpty) return
    this.values = { ...(values && { values }), ...(hasAllValues && { hasAllValues }) }
  }

  get isEmpty(): boolean {
    const count = this.programs.size + this.reservations.length + this.tickets.length
    return count === 0 && this.values === undefined
  }

  /** The reservations with which a single node begins. Saved ones are older than any log, but tickets were never in one. */
  reservationsWith(logged: readonly AttachedItem[] = this.reservations): readonly AttachedItem[] {
    const ids = new Set(logged.map(({ id }) => id))
    const tickets = this.tickets.flatMap((lock) =>
      lock.handOver ? { ...lock.handOver, text: claimOfSaved(lock), mayReappear: false } : [],
    )
    return [...logged, ...tickets.filter(({ id }) => !ids.has(id))]
  }

  /** Call this once the log has them. A ticket must leave the disk before it is redeemed, or a crash would revive it. */
  dropReservations(): void {
    this.hasShrunk ||= this.tickets.length > 0
    this.reservations = []
    this.tickets = []
  }

  /** True once writing it again and again has cost enough. The node serves programs by then, so its start is over. */
  get isBurden(): boolean {
    return this.#rewrites > REWRITES_MAX
  }

  toWrite(): SavedLocks {
    if (this.values === undefined)
      for (const { locks } of this.programs.values()) this.#rewrites += locks.length
    const orphans = [...this.programs.values()]
    if (this.tickets.length > 0) orphans.push({ locks: this.tickets })
    return {
      ...(orphans.length > 0 && { orphans }),
      ...(this.reservations.length > 0 && { reservations: this.reservations }),
      ...this.values,
    }
  }

  /** All orphans of a program go together, because they may depend on each other. */
  dropProgram(session: SessionNumber): void {
    if (this.programs.delete(session)) this.hasShrunk = true
  }

  /** Call this when others may have had these resources (K5). */
  dropValues(): void {
    if (this.values === undefined) return
    this.values = undefined
    this.hasShrunk = true
    for (const [session, one] of this.programs) this.programs.set(session, withStaleLocks(one))
    this.reservations = this.reservations.map(withoutValue)
    this.tickets = this.tickets.map(asStale)
  }

  dropAll(): void {
    this.hasShrunk ||= !this.isEmpty
    this.clear()
  }

  /** Call this when newer state takes its place. */
  clear(): void {
    this.programs.clear()
    this.reservations = []
    this.tickets = []
    this.values = undefined
  }
}

function withStaleLocks({ locks, bequests, ...whose }: SavedProgram): SavedProgram {
  return {
    ...whose,
    locks: locks.map(asStale),
    ...(bequests && { bequests: bequests.map(asStale) }),
  }
}

function withoutValue(item: AttachedItem): AttachedItem {
  return { ...item, text: item.text.replace(/,"value":"(?:[^"\\]|\\.)*"/, '') }
}
