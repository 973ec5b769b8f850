/** An operator's declaration that processes are dead. It is a proof of death in the journal, like any other. */
import { deathOf, deathOfAll } from '../model/journal.ts'
import { type SharedRecord, versionOf } from '../model/shared-record.ts'
import type { ProcessId } from '../model/view.ts'
import type { Steps } from './io.ts'
import { StoredJournal } from './stored-journal.ts'

/** What an operator declares, about the record that was shown. */
export interface Declaration {
  readonly record: SharedRecord & { readonly place?: string }
  readonly dead: readonly ProcessId[]
  /** Present if nobody is left, not even of writes that the store has lost. Has the timeline as the nodes name it. */
  readonly all?: { readonly timeline: string | undefined } | undefined
}

/** Returns true once the journal has the declaration. */
export function* declareDead(
  cluster: string,
  { record, dead, all }: Declaration,
  newStamp: () => string,
): Steps<boolean> {
  const events = [...dead.map(deathOf), ...(all ? [deathOfAll(record.stamp, all.timeline)] : [])]
  const journal = new StoredJournal(cluster, newStamp)
  // The operator may know the store by another address, for which the journal would drop the running waits.
  const scope = { place: record.place ?? '', serial: versionOf(record).serial }
  // The age is 0, so the leases of their clients are waited out from now on.
  const added = events.map((event) => ({ event, ageMs: 0 }))
  yield* journal.exchange(added, scope)
  const stored = yield* new StoredJournal(cluster, newStamp).exchange([], {
    ...scope,
    serial: Infinity,
  })
  return events.every((event) => stored.some((one) => one.event === event))
}
