/** Keeps a cluster's journal in its store, as the record of the name `CLUSTER.journal`. */
import { randomBytes } from 'node:crypto'
import type { JournalEntry } from '@holdfast/membership'
import { entriesAt, isJournal, withEntries } from '@holdfast/membership/internal'
import type { Store } from '../store.ts'

/** Each round has a winner, so this many processes can write at once. */
const ATTEMPTS_MAX = 16

export class StoredJournal {
  readonly #store: Store
  readonly #name: string
  #mustCheck = false

  constructor(store: Store, cluster: string) {
    this.#store = store
    this.#name = `${cluster}.journal`
  }

  /** Adds the entries, and resolves with those that it has read. Never rejects. */
  async exchange(
    added: readonly JournalEntry[],
    signal: AbortSignal,
  ): Promise<readonly JournalEntry[]> {
    const [store, name] = [this.#store, this.#name]
    let entries: readonly JournalEntry[] = []
    try {
      // Most stores need no preparation for a second name.
      if (this.#mustCheck) await store.check(name, signal)
      this.#mustCheck = false
      for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt += 1) {
        const stored = await store.read(name, signal)
        const journal: unknown = stored && JSON.parse(stored.text)
        // It may be of a later release, or the record of a cluster with this name.
        if (journal !== undefined && !isJournal(journal)) break
        const place = store.place?.() ?? store.description
        entries = entriesAt(journal, place)
        const next = withEntries(journal, place, added)
        if (next === undefined) break
        const record = { stamp: randomBytes(16).toString('hex'), text: JSON.stringify(next) }
        if (await store.swap(name, stored?.stamp, record, signal)) break
        this.#mustCheck = stored === undefined
      }
    } catch {
      this.#mustCheck = !signal.aborted
    }
    return entries
  }
}
