/** Keeps a cluster's journal in its store, as the record of the name `CLUSTER.journal`. */
import {
  entriesAt,
  isJournal,
  type JournalEntry,
  type JournalScope,
  withEntries,
} from '../model/journal.ts'
import { parseObject, toAsciiJson } from '../model/json.ts'
import { call, type Steps } from './io.ts'

/** Each round has a winner, so this many processes can write at once. */
const ATTEMPTS_MAX = 16

/** Reads and extends the journal of one cluster. */
export class StoredJournal {
  readonly #cluster: string
  readonly #newStamp: () => string
  #mustCheck = false

  constructor(cluster: string, newStamp: () => string) {
    this.#cluster = cluster
    this.#newStamp = newStamp
  }

  /** Adds the entries, and returns those that it has read. Never throws. */
  *exchange(added: readonly JournalEntry[], scope: JournalScope): Steps<readonly JournalEntry[]> {
    const name = `${this.#cluster}.journal`
    let entries: readonly JournalEntry[] = []
    try {
      // Most stores need no preparation for a second name.
      const mustCheck = this.#mustCheck
      this.#mustCheck = false
      if (mustCheck) yield* call('check', name)
      for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt += 1) {
        const stored = yield* call('read', name)
        const journal: unknown = stored && parseObject(stored.text)
        // It may be of a later release, or the record of a cluster with this name.
        if (journal !== undefined && !isJournal(journal)) break
        entries = entriesAt(journal, scope)
        const next = withEntries(journal, scope, added)
        // A store that ignores or truncates names would put a new journal in the place of a missing record.
        if (next === undefined || !(stored ?? (yield* call('read', this.#cluster)))) break
        const record = { stamp: this.#newStamp(), text: toAsciiJson(next) }
        if (yield* call('swap', name, stored?.stamp, record)) break
        this.#mustCheck = stored === undefined
      }
    } catch {
      this.#mustCheck = true
    }
    return entries
  }
}
