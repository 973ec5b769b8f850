/**
 * Bootstrap and takeover: how a process becomes a member when no member can admit it.
 *
 *     the store has                            the process
 *     no record                                bootstraps the cluster
 *     a view without members                   continues from that view
 *     members that are all provably dead       evicts them once no client relies on them
 *     members, unchanged for the outage time   evicts them all; its compare-and-swap proves that none wrote
 *     a member with its own exclusive name     takes over that member slot
 *
 * Invariant: a process becomes the sole member only when no earlier member can still act. If it trusted an
 * empty record restored from a backup, it would grant locks alongside the running members. So it first
 * watches the record for two keepalive intervals, in which members would write theirs back. If the store
 * shows that it may have lost writes, the process always waits for the outage time (`failover.ts`). So does
 * a former member, unless it can show that its cluster is over (`../register/former-membership.ts`).
 *
 * The store may also be a copy whose members keep running on the original. So the view gets a new cluster id.
 * Only a process that sees the members' writes and takes a slot among them keeps the id.
 */

import type { Epoch, Instant, Millis, NodeId } from '@holdfast/primitives'
import { givenTiming } from '../model/given-timing.ts'
import { GHOSTS_MAX, MEMBERS_MAX } from '../model/limits.ts'
import type { SharedRecord } from '../model/shared-record.ts'
import { keepaliveMs, requestMs } from '../model/store-timing.ts'
import { outlastMs, waitMs } from '../model/timing.ts'
import {
  byNode,
  type Ghost,
  isSameProcess,
  memberOf,
  uniqueProcesses,
  type View,
  type ViewMember,
} from '../model/view.ts'
import { withTiming } from '../rules/agreed-timing.ts'
import { leapAfter } from '../rules/era.ts'
import { dataOf } from '../rules/member-data.ts'
import { hasSessionTimeout, protocolsOf } from '../rules/protocol.ts'
import { weightOf } from '../rules/state.ts'
import { allHarmlessAt, isOutdated, predecessorsOverAt } from './dead-processes.ts'
import { withoutNote } from './extension-note.ts'
import { lostBefore, lostWritesOverAt } from './failover.ts'
import { formerClusterOverAt, formerSurvivors } from './former-cluster.ts'
import { outageOf, outwaitMs } from './outage.ts'
import { withStoreParameters } from './plan.ts'
import { unchangedSince } from './shared-waits.ts'
import {
  type FoundRecord,
  mayBeRelocatedCopy,
  type StoreState,
  storeParametersOf,
} from './store-state.ts'
import { onTimeline } from './timeline.ts'

/** The earliest instant at which this process may overwrite the record with a view that contains itself. */
export function entryAt(state: StoreState, found: FoundRecord): Instant {
  return Math.max(entryByRecordAt(state, found), lostWritesOverAt(state, found))
}

function entryByRecordAt(state: StoreState, found: FoundRecord): Instant {
  const { record } = found
  // The journal cannot shorten the watch, because a restore brings it back, too.
  const since = Math.min(found.since, state.deaths.watchedSince ?? found.since)
  if (record === undefined)
    return since + putBackMs(state, servesClients(state) ? outlastMs(state.timing) : 0)
  // After a vacant record, the layer above waits for extended session leases itself.
  if (isVacant(record.view)) return isCurrent(state, record) ? since : since + putBackMs(state, 0)
  const watchedAt = isCurrent(state, record) ? since : since + watchMs(state)
  const freeAt = Math.min(
    soleMemberAt(state, record, found),
    Math.max(slotTakeoverAt(state, record.view, found.since), formerClusterOverAt(state)),
  )
  return Math.max(watchedAt, freeAt)
}

/**
 * True when no cluster can have advanced past this record: a process on another host would still be watching
 * it.
 */
function isCurrent(state: StoreState, record: SharedRecord, at: Instant = state.now): boolean {
  if (isOutdated(state, record) || mayBeRelocatedCopy(state)) return false
  const { writtenAt = Number.NEGATIVE_INFINITY } = state.deaths
  return state.visibility.isProven || at < writtenAt + watchMs(state)
}

function servesClients({ options }: StoreState): boolean {
  return options.store?.servesClients !== false
}

/** False if the record may be a backup, after which the cluster has erased its note and granted an extension. */
function trustsNote(state: StoreState, found: FoundRecord, record: SharedRecord): boolean {
  const hasLostWrites = isOutdated(state, record) || lostBefore(state, found) > -Infinity
  if (hasLostWrites || mayBeRelocatedCopy(state)) return false
  // The clients of a cluster whose writes are lost have stopped by then.
  const outwaitedAt = found.since + putBackMs(state, outlastMs(record.view.timing))
  return !servesClients(state) || isCurrent(state, record, found.since) || state.now >= outwaitedAt
}

/** How long to watch the record. A running cluster rewrites a lost one within one keepalive interval. */
function watchMs({ given, options }: StoreState): Millis {
  return options.listenMs ?? 2 * keepaliveMs(given)
}

/**
 * The clients of a dead cluster whose record is lost stop within one lease duration plus `clientsMs`.
 */
function putBackMs(state: StoreState, clientsMs: Millis): Millis {
  const { timing, options } = state
  const sessionLeaseMs = waitMs(timing, timing.promiseMs + clientsMs)
  return options.listenMs ?? Math.max(watchMs(state), sessionLeaseMs)
}

/** When no process of the record can act any more. */
function soleMemberAt(state: StoreState, record: SharedRecord, found: FoundRecord): Instant {
  const { view, active } = record
  // Until the view is active, a member or a ghost may act in an earlier view.
  const earlierMs = active >= view.epoch ? 0 : storeParametersOf(view).longestMs
  const outwaited =
    unchangedSince(state, found) + outwaitMs(view, Math.max(outageOf(view), earlierMs))
  const silentAt = Math.max(outwaited, lostViewsOverAt(state, view, found))
  return Math.min(silentAt, allHarmlessAt(state, record, found))
}

/**
 * For a former member: when its cluster has stopped even if the record is a backup. Later views may have had more
 * members, so `aloneMs` does not count. Nor does the wait of other hosts, which a restore brings back.
 */
function lostViewsOverAt(state: StoreState, view: View, found: FoundRecord): Instant {
  const { formerSince } = state.deaths
  if (formerSince === undefined) return Number.NEGATIVE_INFINITY
  const since = Math.max(unchangedSince(state, found), formerSince.known)
  const { answeredAt = since } = state.visibility
  return Math.max(since, answeredAt) + outwaitMs(view, fullOutageMs(view))
}

function fullOutageMs(view: View): Millis {
  return Math.max(outageOf(view), storeParametersOf(view).outageMs)
}

/**
 * How long the members that a takeover evicts may still act. The waits of a crash loop must add up, but its gaps
 * may hide a write and a restore. So a former member makes up for them after the eviction, which ends the writes.
 */
function unwatchedMs(state: StoreState, found: FoundRecord): Millis {
  const [{ record }, { formerSince }] = [found, state.deaths]
  if (record === undefined || formerSince === undefined) return 0
  if (state.now >= allHarmlessAt(state, record, found)) return 0
  const overAt = formerSince.watched + outwaitMs(record.view, fullOutageMs(record.view))
  return Math.max(0, Math.ceil(overAt - state.now))
}

/**
 * A new cluster id would cost live members their locks. So until write visibility is proven, give them time
 * to write.
 */
function slotTakeoverAt(state: StoreState, view: View, since: Instant): Instant {
  const { isProven, awaited, heardAt = since } = state.visibility
  if (ownSlot(state, view) === undefined) return Number.POSITIVE_INFINITY
  if (isProven) return since
  if (awaited !== undefined || mayBeRelocatedCopy(state)) return Number.POSITIVE_INFINITY
  const quietAt = Math.max(since, heardAt) + requestMs(storeParametersOf(view))
  return Math.max(quietAt, predecessorsOverAt(state, view))
}

/** True for the view that the last member leaves behind after a graceful shutdown. */
export function isVacant({ members, ghosts }: View): boolean {
  return members.length + ghosts.length === 0
}

/** A slot keeps the rest of its view, so there is none in a version that this process does not speak. */
function ownSlot(state: StoreState, view: View): ViewMember | undefined {
  if (view.protocol < protocolsOf(state).oldest) return undefined
  return state.options.store?.exclusiveName === true ? memberOf(view, state.self.node) : undefined
}

/** The view that this process writes at `entryAt`. */
export function entryView(state: StoreState, found: FoundRecord): View {
  const { record } = found
  const stored = record?.view ?? viewBeforeFirst(state)
  const base = record && !trustsNote(state, found, record) ? withoutNote(stored) : stored
  const isActive = (record?.active ?? 0) >= base.epoch
  const next = leapAfter(state, base, base.epoch + 1, isActive)
  const slot = ownSlot(state, base)
  if (
    slot === undefined ||
    (record !== undefined && state.now >= soleMemberAt(state, record, found))
  )
    return withNewClusterId(state, soleMemberView(state, base, next, unwatchedMs(state, found)))
  const withSlot = withLostViews(state, slotTakeoverView(state, base, next, slot))
  return state.visibility.isProven ? withSlot : withNewClusterId(state, withSlot)
}

/** Lost views may have had any size, so a former member does not use the quick wait of `ghosts.ts`. */
function withLostViews({ deaths, visibility }: StoreState, view: View): View {
  if (visibility.isProven || deaths.formerSince === undefined) return view
  return { ...view, store: { ...storeParametersOf(view), widest: MEMBERS_MAX } }
}

/**
 * Moves the view to a new cluster, and drops the addresses at which members that use another store may be
 * running.
 */
function withNewClusterId({ random, self }: StoreState, view: View): View {
  return {
    ...view,
    clusterId: random.hex16() + random.hex16(),
    members: view.members.map((one) =>
      one.node === self.node ? one : { ...one, address: one.node },
    ),
    names: view.names.map(({ node, id }) => ({ node, id })),
  }
}

/** Only extended session leases outlast a graceful shutdown, so only they need `former`. */
function withGivenTiming({ options }: StoreState, view: View): View {
  const timing = givenTiming(options, view.timing)
  return hasSessionTimeout(view) ? withTiming(view, timing) : { ...view, timing }
}

function soleMemberView(state: StoreState, base: View, next: View, restMs: Millis): View {
  const { node } = state.self
  const known = base.names.find((name) => name.node === node)
  const id = known?.id ?? base.lastId + 1
  const self = asMember(state, id, next.epoch)
  const former = formerSurvivors(state)
  const longestMs = Math.max(restMs, former.actMs)
  const evicted = uniqueProcesses([...base.members, ...former.processes]).map((one) => ({
    ...one,
    epoch: next.epoch,
  }))
  const carried = next.ghosts.filter((ghost) => !evicted.some((one) => isSameProcess(one, ghost)))
  const timed = isVacant(base) ? withGivenTiming(state, next) : next
  const view = withStoreParameters(state, base, {
    ...timed,
    members: [self],
    protocol: self.speaks,
    // Even ghosts that have stopped are listed, for the external fence and for the layer above.
    ghosts: [...evicted, ...carried].slice(0, GHOSTS_MAX / 2).sort(byNode),
    names: known === undefined ? [...base.names, { node, id }].sort(byNode) : base.names,
    lastId: Math.max(base.lastId, id),
    notes: [],
    reason: isVacant(base) ? `${node} began` : `${node} took over: no member wrote to the store`,
  })
  return onTimeline(
    { ...view, store: { ...storeParametersOf(view), ...state.given, longestMs } },
    state.timeline.seen,
  )
}

/**
 * Replaces only the previous incarnation; the slot keeps its `since`. Waiting for that incarnation covers all
 * earlier ones.
 */
function slotTakeoverView(state: StoreState, base: View, next: View, slot: ViewMember): View {
  const { node, incarnation, id, since = slot.joined } = slot
  const self = { ...asMember(state, id, next.epoch), since }
  const isCovered = (ghost: Ghost): boolean =>
    isSameProcess(ghost, slot) || (ghost.node === node && ghost.isReplaced === true)
  const isOver = state.now >= predecessorsOverAt(state, base)
  const predecessor = { node, incarnation, epoch: next.epoch, isReplaced: true, isOver }
  return withStoreParameters(state, base, {
    ...next,
    members: base.members.map((member) => (member === slot ? self : member)),
    ghosts: [...next.ghosts.filter((ghost) => !isCovered(ghost)), predecessor].sort(byNode),
    reason: `${node} started again`,
  })
}

function asMember(state: StoreState, id: NodeId, joined: Epoch): ViewMember {
  const { options, self } = state
  const identity = { ...self, id, joined, address: options.self.address }
  return {
    ...identity,
    votes: 0,
    weight: weightOf(options),
    ...dataOf(state.life),
    speaks: protocolsOf(state).newest,
    leaving: false,
  }
}

function viewBeforeFirst({ timing, given }: StoreState): View {
  return {
    clusterId: '',
    epoch: 0,
    founded: 0,
    lastActive: 0,
    members: [],
    voters: [],
    store: { ...given, widest: 0, longestMs: 0, noExtensions: true },
    protocol: 1,
    timing,
    ghosts: [],
    names: [],
    lastId: 0,
    notes: [],
    replaces: [],
    reason: '',
  }
}

/** Drops the view of a process that has never been a member. It rediscovers the cluster from the store. */
export function forgetCluster(state: StoreState): void {
  state.memory.view = undefined
  state.activeEpoch = 0
  state.leader = undefined
  state.ghosts.active = { epoch: 0, since: state.now }
  state.life.joining?.heard.clear()
  state.members.watch([], state.now)
}
