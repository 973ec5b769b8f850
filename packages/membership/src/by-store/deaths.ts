/**
 * Processes that have provably died. Nobody waits for the outage time of these, because they act no more.
 *
 * The proof comes from the machine on which the process ran, with each answer of the store. Or it is an exclusive name.
 * A dead process's clients go on trusting its promises, so those are waited for. No time of day shortens a wait.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import type { Nearby } from '../model/inputs.ts'
import type { SharedRecord } from '../model/shared-record.ts'
import { waitMs } from '../model/timing.ts'
import { type Ghost, type ProcessId, processKey, type View } from '../model/view.ts'
import { longestPromiseMs, waitOutMs } from '../rules/agreed-timing.ts'
import { type Found, type StoreState, termsOf } from './store-state.ts'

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

/** How long this clock must wait until a promise that begins now is over. */
export function promiseWaitMs(view: View): Millis {
  return waitOutMs(view, longestPromiseMs(view))
}

/** From when no program relies on that process any more. Infinity without a proof of its death. */
export function harmlessAt(state: StoreState, view: View, process: ProcessId): Instant {
  const death = state.deaths.seen.get(processKey(process))
  if (death === undefined) return Number.POSITIVE_INFINITY
  return death.hadClients ? death.at + promiseWaitMs(view) : death.at
}

/** From when nobody relies on the earlier processes with the exclusive name of this one. Infinity for other names. */
export function predecessorsOverAt(state: StoreState, view: View): Instant {
  const isExclusive = state.options.store?.exclusiveName === true
  return isExclusive ? state.life.startedAt + promiseWaitMs(view) : Number.POSITIVE_INFINITY
}

/** True when a process on this machine has been in a later view, or runs in another cluster. The record then says nothing about today's members. */
export function isOutdated({ deaths }: StoreState, { view }: SharedRecord): boolean {
  return view.founded + view.epoch < deaths.era || deaths.hasOtherCluster
}

/** From when each process that could act by this record is harmless. Infinity while one of them may live. */
export function allHarmlessAt(state: StoreState, record: SharedRecord, found: Found): Instant {
  const { view, active } = record
  if (isOutdated(state, record)) return Number.POSITIVE_INFINITY
  const mayGhostsAct = active < view.epoch && termsOf(view).longestMs > 0
  const all: readonly Ghost[] = [...view.members, ...(mayGhostsAct ? view.ghosts : [])]
  const ends = all.map((one) => {
    if (one.isReplaced === true) return found.since + promiseWaitMs(view)
    const byName =
      one.node === state.self.node ? predecessorsOverAt(state, view) : Number.POSITIVE_INFINITY
    return Math.min(harmlessAt(state, view, one), byName)
  })
  return Math.max(found.since, ...ends)
}
