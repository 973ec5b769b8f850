/** Guards writes against a database failover or restore, each of which starts a new history (timeline). */
import type { SharedRecord } from '../model/shared-record.ts'
import type { StoredText, Timeline } from './io.ts'

/** The timeline as reported to the membership state machine. */
type Report = Omit<Timeline, 'id'> & { readonly timeline?: string | undefined }

/**
 * Makes each compare-and-swap conditional on the timeline that the state machine knew when it requested it.
 * Otherwise a write planned before a failover could succeed on a promoted standby that has lost later views.
 */
export class TimelineGuard {
  /** Absent for a store that tracks no timeline. Without an id: a standby, whose next timeline has not begun. */
  #current: Timeline | undefined
  #lastPrimary: string | undefined
  /** Keeps the id short, because every heartbeat carries it. */
  readonly #digest: (id: string) => string

  constructor(digest: (id: string) => string) {
    this.#digest = digest
  }

  /** Call this with the timeline that the store has named after a read. */
  note(current: Timeline | undefined, record: SharedRecord | undefined): Report {
    const { id, ...rest } = current ?? {}
    const isUntracked = id === undefined && rest.warning !== undefined
    this.#current = isUntracked ? undefined : current
    if (this.#current === undefined) return rest
    if (id !== undefined) this.#lastPrimary = this.#digest(id)
    return { ...rest, timeline: this.#lastPrimary ?? record?.view.store?.timeline }
  }

  /** The condition for a compare-and-swap. `undefined` when the state machine must read again first. */
  conditionFor(known: string | undefined): Pick<StoredText, 'timeline'> | undefined {
    if (this.#current === undefined) return {}
    const { id } = this.#current
    return id !== undefined && this.#lastPrimary === known ? { timeline: id } : undefined
  }
}
