/**
 * Agreement through an external store, which holds one record with the latest view. A process decides the
 * next view by a compare-and-swap on that record. While nothing changes, one member makes periodic keepalive
 * writes.
 *
 * A member may act while a majority of its view grants it a lease and the last write is recent enough.
 *
 *     `leader-choice.ts`, `plan.ts`      who leads, and which view it writes
 *     `requests.ts`, `responses.ts`      reads and compare-and-swaps
 *     `write-visibility.ts`              how a process proves that it shares the members' store
 *     `outage.ts`                        how long members continue without the store
 *     `timeline.ts`, `failover.ts`       what happens when the store has lost writes
 *     `rival-record.ts`                  what a member does with another cluster's record
 *     `ghosts.ts`, `dead-processes.ts`   when evicted members have stopped acting
 *     `bootstrap.ts`                     how a process becomes a member when no member responds
 */
import type { Instant, NodeName } from '@holdfast/primitives'
import type { MembershipMessage } from '../model/messages.ts'
import type { MembershipOptions } from '../model/options.ts'
import { checkStoreTiming, storeTimingOf } from '../model/store-timing.ts'
import { isMember, memberOf, type ProcessId, type View } from '../model/view.ts'
import type { Agreement, HeartbeatPart } from '../rules/agreement.ts'
import { hearsQuorum, review } from '../rules/review.ts'
import { beginUnless, commonState } from '../rules/start.ts'
import { isSelfMember, isWitness } from '../rules/state.ts'
import { giveUpRequest, onAnswer } from './answers.ts'
import { forgetCluster } from './entry.ts'
import { fitsConfirmation, watchFailover } from './failover.ts'
import { awaitGhosts, noteInstalled, promisesToGhosts, watchGhosts } from './ghosts.ts'
import { chooseLeader, hasOwnStore, lineOf, noteStoreOf } from './line.ts'
import {
  ageWrites,
  forgetWrites,
  isSupporter,
  learnWriteAge,
  shortenOutage,
  supportWithAge,
} from './outage.ts'
import { plan, propose } from './plan.ts'
import { askStore } from './requests.ts'
import { knockFirst, noteSightOf, screen } from './sight.ts'
import { noSight, type StoreState } from './store-state.ts'
import { adoptTimeline, noteTimelineOf } from './timeline.ts'
import { storeStatus, tellWait } from './waiting.ts'
export function startByStore(options: MembershipOptions, now: Instant): StoreState {
  const memory = { storageId: undefined, promised: undefined, accepted: undefined, view: undefined }
  const state: StoreState = Object.assign(commonState(options, memory, undefined, now), {
    agreement: byStore,
    given: storeTimingOf(options.store ?? {}),
    register: {
      requests: 0,
      open: undefined,
      askedAt: now,
      notBefore: now,
      found: undefined,
      failure: undefined,
      proposal: undefined,
    },
    sight: noSight(),
    deaths: { seen: new Map(), era: 0, hasOtherCluster: false, writtenAt: undefined },
    timeline: {
      seen: undefined,
      since: now,
      failoverAt: Number.POSITIVE_INFINITY,
      confirmed: undefined,
      reports: new Map(),
      warning: undefined,
    },
    outage: { writtenAt: undefined, ceiling: now },
    line: { withoutStore: new Set<NodeName>(), outnumberedSince: undefined, rollCallAt: undefined },
    ghosts: {
      seenAt: new Map(),
      promisedUntil: new Map(),
      active: { epoch: 0, since: now },
      writeDueAt: undefined,
      toldAt: Number.NEGATIVE_INFINITY,
    },
  })
  forgetWrites(state)
  const faults = checkStoreTiming(state.given)
  if (options.genesis.length > 0 || isWitness(state))
    faults.push('a cluster with a store has no voters')
  beginUnless(state, faults)
  return state
}

const byStore: Agreement<StoreState> = {
  electorate: ({ memory }) => ({
    voters: (memory.view?.members ?? []).map(({ node }) => ({ node, votes: 1 })),
  }),
  hears: (state, node) =>
    node === state.self.node ? isSelfMember(state) : !state.members.isSuspect(node),
  role: (state) =>
    isSelfMember(state) && state.leader?.node === state.self.node ? 'leader' : 'follower',
  contacts: ({ register }) => (register.found?.record?.view.members ?? []).map(({ node }) => node),
  holdsJoin: knockFirst,
  screen,
  status: storeStatus,
  plan,
  votersAfter: () => [],
  propose,
  // A process without a view takes one only from the cluster that it has found in the store.
  mayInstall: (state, view) =>
    view.clusterId === state.agreement.clusterId(state) && fitsConfirmation(state, view),
  adopt,
  settle: chooseLeader,
  heartbeatPart,
  isSupporter,
  clusterId: ({ memory, register }) => (memory.view ?? register.found?.record?.view)?.clusterId,
  // The record decides between two clusters of one name.
  onNamesake: () => undefined,
  receive,
  take(state, input) {
    if (state.life.ended) return
    if (input.kind === 'register-answer') onAnswer(state, input)
    if (input.kind === 'clock-jumped') ageWrites(state, input.lostMs)
  },
  onTimer(state, timer) {
    if (timer === 'register') giveUpRequest(state)
  },
  watch(state) {
    const { view } = state.memory
    if (view !== undefined && isSelfMember(state)) watchFailover(state, view)
    if (state.life.ended) return
    if (view !== undefined && lineOf(state, view).length === 0) forgetCluster(state)
    else if (view !== undefined) {
      if (hearsQuorum(state)) state.line.outnumberedSince = undefined
      chooseLeader(state, view)
      awaitGhosts(state, view)
      review(state)
    }
    askStore(state)
    tellWait(state)
  },
}

function adopt(state: StoreState, before: View | undefined, view: View): void {
  const { line, register } = state
  state.lease.onInstall(true, view.timing)
  shortenOutage(state, view)
  watchGhosts(state, view)
  adoptTimeline(state, view)
  register.proposal = undefined
  line.outnumberedSince = undefined
  line.rollCallAt = undefined
  for (const names of [line.withoutStore, state.sight.lackedBy])
    for (const node of names.keys()) if (memberOf(view, node) === undefined) names.delete(node)
  // With a store, new node names keep appearing and would fill the address table.
  for (const node of state.peers.addresses.keys()) {
    if ((memberOf(view, node) ?? memberOf(before, node)) === undefined)
      state.peers.addresses.delete(node)
  }
}

function heartbeatPart(state: StoreState, view: View): HeartbeatPart {
  const { serial, behind } = state.sight
  const { seen, confirmed } = state.timeline
  const fields = {
    serial,
    ...(seen !== undefined && { timeline: seen }),
    ...(confirmed && { confirmed: confirmed.id }),
    ...(state.waits.activation !== undefined && { outstanding: promisesToGhosts(state, view) }),
    ...(!hasOwnStore(state) && { hasNoStore: true }),
    ...(behind && { lacked: behind.lacked }),
  }
  return { fields, alsoTo: [] }
}

function receive(state: StoreState, from: ProcessId, message: MembershipMessage): void {
  if (message.kind === 'support') learnWriteAge(state, from, message)
  if (message.kind !== 'heartbeat') return
  supportWithAge(state, from, message)
  const { view } = state.memory
  if (message.epoch !== view?.epoch || !isMember(view, from)) return
  noteStoreOf(state, from, message)
  noteSightOf(state, from, message)
  noteTimelineOf(state, from, message)
  if (message.outstanding !== undefined) noteInstalled(state, view, from, message.outstanding)
}
