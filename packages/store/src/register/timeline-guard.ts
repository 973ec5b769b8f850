/** Guards writes against a database failover or restore, each of which starts a new history (timeline). */
import { createHash } from 'node:crypto'
import type { SharedRecord } from '@holdfast/membership'
import type { StoredRecord, StoreTimeline } from '../store.ts'

/** The timeline as reported to the membership state machine. */
type Report = Omit<StoreTimeline, 'id'> & { readonly timeline?: string | undefined }

/**
 * Makes each compare-and-swap conditional on the timeline that the state machine knew when it requested it.
 * Otherwise a write planned before a failover could succeed on a promoted standby that has lost later views.
 */
export class TimelineGuard {
  /** Absent for a store that tracks no timeline. Without an id: a standby, whose next timeline has not begun. */
  #current: StoreTimeline | undefined
  #lastPrimary: string | undefined

  /** Call this with the timeline that the store has named after a read. */
  note(current: StoreTimeline | undefined, record: SharedRecord | undefined): Report {
    const { id, ...rest } = current ?? {}
    const isUntracked = id === undefined && rest.warning !== undefined
    this.#current = isUntracked ? undefined : current
    if (this.#current === undefined) return rest
    if (id !== undefined) this.#lastPrimary = shorten(id)
    return { ...rest, timeline: this.#lastPrimary ?? record?.view.store?.timeline }
  }

  /** The condition for a compare-and-swap. `undefined` when the state machine must read again first. */
  conditionFor(known: string | undefined): Pick<StoredRecord, 'timeline'> | undefined {
    if (this.#current === undefined) return {}
    const { id } = this.#current
    return id !== undefined && this.#lastPrimary === known ? { timeline: id } : undefined
  }
}

/** Keeps the id short, because every heartbeat carries it. */
function shorten(id: string): string {
  return createHash('sha256').update(id).digest('hex').slice(0, 16)
}
