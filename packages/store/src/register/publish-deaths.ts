import { deathOf, type ProcessId, StoredJournal } from '@holdfast/membership/internal'
import type { Store } from '../store.ts'
import { runSteps } from './run-steps.ts'
import { newStamp } from './system-host.ts'

/** What a process leaves in the journal when it exits. It can be sent to another thread. */
export interface ProofOfDeath {
  readonly cluster: string
  /** The location of the cluster's record, and its last known sequence number. */
  readonly place: string
  readonly serial: number
  /** The incarnations that will never act again. */
  readonly dead: readonly ProcessId[]
}

/** Writes the proof to the store, so that nobody waits out the outage time for the dead. Never rejects. */
export async function publishDeaths(
  store: Store,
  { cluster, dead, ...scope }: ProofOfDeath,
  signal: AbortSignal,
): Promise<void> {
  const entries = dead.map((one) => ({ event: deathOf(one), ageMs: 0 }))
  const steps = new StoredJournal(cluster, newStamp).exchange(entries, scope)
  await runSteps(steps, store, signal).catch(() => undefined)
}
