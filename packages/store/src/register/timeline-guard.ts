import { createHash } from 'node:crypto'
import type { SharedRecord } from '@holdfast/membership'
import type { StoredRecord, StoreTimeline } from '../store.ts'

/** What the membership machine hears of a timeline. */
type Report = Omit<StoreTimeline, 'id'> & { readonly timeline?: string | undefined }

/** Ties each swap to the timeline that the machine knew when it decided on that swap. */
export class TimelineGuard {
  /** Absent for a store that tracks no timeline. Without an id: a standby, whose next timeline has not begun. */
  #present: StoreTimeline | undefined
  #lastPrimary: string | undefined

  /** Call this with the timeline that the store has named after a read. */
  note(present: StoreTimeline | undefined, record: SharedRecord | undefined): Report {
    const { id, ...rest } = present ?? {}
    const isUntracked = id === undefined && rest.warning !== undefined
    this.#present = isUntracked ? undefined : present
    if (this.#present === undefined) return rest
    if (id !== undefined) this.#lastPrimary = shorten(id)
    return { ...rest, timeline: this.#lastPrimary ?? record?.view.store?.timeline }
  }

  /** The condition for a swap. `undefined` when the machine has to read again first. */
  conditionFor(known: string | undefined): Pick<StoredRecord, 'timeline'> | undefined {
    if (this.#present === undefined) return {}
    const { id } = this.#present
    return id !== undefined && this.#lastPrimary === known ? { timeline: id } : undefined
  }
}

/** Each heartbeat carries the timeline. */
function shorten(id: string): string {
  return createHash('sha256').update(id).digest('hex').slice(0, 16)
}
