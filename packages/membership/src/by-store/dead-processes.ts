/**
 * Tracks processes that are provably dead, so that nobody needs to wait out their outage time. A proof of
 * death states that one incarnation will never act again. It comes from the host on which that incarnation ran
 * (attached to each store response), or from its own last message. The journal passes it on to all others
 * (`shared-waits.ts`). An exclusive name is the operator's promise of the same, and so is `holdfast declare-dead`.
 *
 * Invariant: a proof of death never shortens the wait for session leases. If a node is killed while its
 * client holds a lock, the client keeps using the lock until its lease expires; an immediate takeover would
 * grant it twice. The wall clock never shortens a wait.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import type { Nearby } from '../model/inputs.ts'
import { deathOf, deathOfAll } from '../model/journal.ts'
import type { SharedRecord } from '../model/shared-record.ts'
import { outlastMs, waitMs } from '../model/timing.ts'
import { type Ghost, isMember, type ProcessId, type View } from '../model/view.ts'
import { longestLeaseMs, waitOutMs } from '../rules/agreed-timing.ts'
import { judgePeers } from '../rules/local-health.ts'
import { halt, peersOf, send } from '../rules/state.ts'
import { outwaitMs } from './outage.ts'
import { evictionOf, noteEvent, timeOf } from './shared-waits.ts'
import {
  type FoundRecord,
  mayBeRelocatedCopy,
  type StoreState,
  storeParametersOf,
} from './store-state.ts'

export function noteDeaths(state: StoreState, nearby: Nearby): void {
  const { dead, era, ageMs, lacksWrites = false, formerCluster: former, formerWatch } = nearby
  state.deaths.writtenAt = ageMs === undefined ? undefined : state.now - waitMs(state.timing, ageMs)
  state.deaths.watchedSince = state.now - (nearby.watchedMs ?? 0)
  state.deaths.era = era
  state.deaths.lacksWrites = lacksWrites
  state.deaths.formerCluster = former && {
    waitMs: former.waitMs,
    watchedSince: state.now - former.waitedMs,
    knownSince: state.now - (former.knownMs ?? former.waitedMs),
    survivors: former.survivors ?? [],
    isOther: former.isOther === true,
  }
  state.deaths.formerSince = formerWatch && {
    known: state.now - formerWatch.knownMs,
    watched: state.now - formerWatch.watchedMs,
  }
  const told = [...state.deaths.withoutClients].filter((death) => state.events.has(death))
  state.deaths.withoutClients = new Set([
    ...told,
    ...dead.filter((one) => !one.hadClients).map(deathOf),
  ])
  for (const process of dead) noteEvent(state, deathOf(process))
}

/** Stops this incarnation, in the same step in which it tells the members so. */
export function onExit(state: StoreState, hadClients: boolean): void {
  const { view } = state.memory
  for (const node of view ? peersOf(view, state.self.node) : [])
    send(state, node, { kind: 'exited', hadClients })
  halt(state, 'the process exits')
}

export function onPeerExited(state: StoreState, from: ProcessId, hadClients: boolean): void {
  const { view } = state.memory
  noteEvent(state, deathOf(from))
  if (!hadClients) state.deaths.withoutClients.add(deathOf(from))
  if (view === undefined || !isMember(view, from)) return
  state.members.condemn(from.node)
  judgePeers(state)
}

/** How long to wait, on the local clock, until a lease granted now has expired. */
export function leaseWaitMs(view: View): Millis {
  return waitOutMs(view, longestLeaseMs(view))
}

/** When the last client stops relying on that process. Infinity without proof of its death. */
export function harmlessAt(state: StoreState, view: View, process: ProcessId): Instant {
  const diedAt = timeOf(state, deathOf(process))
  return state.deaths.withoutClients.has(deathOf(process)) ? diedAt : diedAt + leaseWaitMs(view)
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
 * True when a process on this host has known a write that the record lacks. The record then says nothing
 * about the current members.
 */
export function isOutdated({ deaths }: StoreState, { view }: SharedRecord): boolean {
  return view.founded + view.epoch < deaths.era || deaths.lacksWrites
}

/**
 * When the last client stops, if an operator has declared all processes of this record and of lost writes dead.
 * Infinity otherwise.
 */
export function declaredOverAt(state: StoreState): Instant {
  const record = state.register.found?.record
  // This host knows another cluster, so a restore may have brought back the declaration with its record.
  if (record === undefined || state.deaths.formerCluster?.isOther) return Number.POSITIVE_INFINITY
  const { view, stamp } = record
  // The layer above waits for extended session leases only if the takeover evicts somebody.
  const clientsMs = view.members.length === 0 ? waitOutMs(view, outlastMs(view.timing)) : 0
  return timeOf(state, deathOfAll(stamp, state.timeline.seen)) + leaseWaitMs(view) + clientsMs
}

/**
 * When all processes that could act under this record are harmless. Infinity while a member may be alive.
 */
export function allHarmlessAt(
  state: StoreState,
  record: SharedRecord,
  found: FoundRecord,
): Instant {
  const { view, active } = record
  const declaredAt = declaredOverAt(state)
  if (isOutdated(state, record)) return declaredAt
  const { longestMs } = storeParametersOf(view)
  const mayGhostsAct = active < view.epoch && longestMs > 0
  const all: readonly Ghost[] = [...view.members, ...(mayGhostsAct ? view.ghosts : [])]
  const ends = all.map((one) => {
    if (one.isReplaced === true) return found.since + leaseWaitMs(view)
    const byName =
      one.node === state.self.node ? predecessorsOverAt(state, view) : Number.POSITIVE_INFINITY
    // The slow wait of `ghosts.ts`. The takeover is the write that ends it.
    const outwaited = timeOf(state, evictionOf(one)) + outwaitMs(view, longestMs)
    // The members of a cluster that ran on a copy may be dead, while those of the original live.
    if (mayBeRelocatedCopy(state)) return byName
    return Math.min(harmlessAt(state, view, one), byName, outwaited)
  })
  return Math.min(declaredAt, Math.max(found.since, ...ends))
}
