/**
 * Tracks processes that are provably dead, so that nobody needs to wait out their outage time. The proof
 * comes from the host on which the process ran (attached to each store response), or from an exclusive name.
 *
 * Invariant: a proof of death never shortens the wait for session leases. If a node is killed while its
 * client holds a lock, the client keeps using the lock until its lease expires; an immediate takeover would
 * grant it twice. The wall clock never shortens a wait.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import type { Nearby } from '../model/inputs.ts'
import type { SharedRecord } from '../model/shared-record.ts'
import { waitMs } from '../model/timing.ts'
import { type Ghost, type ProcessId, processKey, type View } from '../model/view.ts'
import { longestLeaseMs, waitOutMs } from '../rules/agreed-timing.ts'
import { type FoundRecord, type StoreState, storeParametersOf } from './store-state.ts'

export function noteDeaths(state: StoreState, nearby: Nearby): void {
  const { dead, era, ageMs, hasOtherCluster = false } = nearby
  const known = state.deaths.seen
  state.deaths.writtenAt = ageMs === undefined ? undefined : state.now - waitMs(state.timing, ageMs)
  state.deaths.era = era
  state.deaths.hasOtherCluster = hasOtherCluster
  state.deaths.seen = new Map(
    dead.map(({ hadClients, ...process }) => {
      const key = processKey(process)
      return [key, known.get(key) ?? { at: state.now, hadClients }]
    }),
  )
}

/** How long to wait, on the local clock, until a lease granted now has expired. */
export function leaseWaitMs(view: View): Millis {
  return waitOutMs(view, longestLeaseMs(view))
}

/** When the last client stops relying on that process. Infinity without proof of its death. */
export function harmlessAt(state: StoreState, view: View, process: ProcessId): Instant {
  const death = state.deaths.seen.get(processKey(process))
  if (death === undefined) return Number.POSITIVE_INFINITY
  return death.hadClients ? death.at + leaseWaitMs(view) : death.at
}

/**
 * When nobody relies on earlier incarnations of this exclusive name any more. Infinity if the name is not
 * exclusive.
 */
export function predecessorsOverAt(state: StoreState, view: View): Instant {
  const isExclusive = state.options.store?.exclusiveName === true
  return isExclusive ? state.life.startedAt + leaseWaitMs(view) : Number.POSITIVE_INFINITY
}

/**
 * True when a process on this host has been in a later view, or runs in another cluster. The record then says
 * nothing about the current members.
 */
export function isOutdated({ deaths }: StoreState, { view }: SharedRecord): boolean {
  return view.founded + view.epoch < deaths.era || deaths.hasOtherCluster
}

/**
 * When all processes that could act under this record are harmless. Infinity while one of them may be alive.
 */
export function allHarmlessAt(
  state: StoreState,
  record: SharedRecord,
  found: FoundRecord,
): Instant {
  const { view, active } = record
  if (isOutdated(state, record)) return Number.POSITIVE_INFINITY
  const mayGhostsAct = active < view.epoch && storeParametersOf(view).longestMs > 0
  const all: readonly Ghost[] = [...view.members, ...(mayGhostsAct ? view.ghosts : [])]
  const ends = all.map((one) => {
    if (one.isReplaced === true) return found.since + leaseWaitMs(view)
    const byName =
      one.node === state.self.node ? predecessorsOverAt(state, view) : Number.POSITIVE_INFINITY
    return Math.min(harmlessAt(state, view, one), byName)
  })
  return Math.max(found.since, ...ends)
}
