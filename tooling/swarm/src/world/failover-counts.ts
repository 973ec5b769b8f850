import type { SessionCall } from '@holdfast/session'
import { DefaultMap } from '../base/default-map.ts'
import type { Checker } from '../checkers/checker.ts'
import type { WorkCounts } from './counts.ts'

/** Counts what session failovers reclaim. A failover counts once the session has resumed at its new node. */
export function createFailoverCounter(counts: WorkCounts): Checker {
  const replays = new DefaultMap<number, SessionCall[]>(() => [])
  return {
    name: 'failover-counter',
    onCall({ session, call }) {
      const isAgain = call.kind === 'open-space' && call.again === true
      if (isAgain || call.kind === 'reclaim') replays.of(session).push(call)
    },
    onEvent({ session, event }) {
      if (event.kind !== 'resumed') return
      counts.failovers += 1
      for (const call of replays.get(session) ?? []) count(counts, call)
      replays.delete(session)
    },
    onBlockedFailover() {
      counts.blockedFailovers += 1
    },
  }
}

function count(counts: WorkCounts, call: SessionCall): void {
  if (call.kind !== 'reclaim') {
    counts.reclaimedSpaces += 1
    return
  }
  counts.reclaimedPlaces += call.places.length
  for (const { range, parent, persistent, adopted } of call.entries) {
    counts.reclaimedLocks += 1
    if (range !== undefined) counts.reclaimedRanges += 1
    if (parent !== undefined) counts.reclaimedChildren += 1
    if (persistent === true) counts.reclaimedPersistent += 1
    if (adopted === true) counts.reclaimedAdopted += 1
  }
}
