/**
 * Agreement through an external store, which holds one record with the latest view. A process decides the
 * next view by a compare-and-swap on that record. While nothing changes, one member makes periodic keepalive
 * writes.
 *
 * A member may act while a majority of its view grants it a lease and the last write is recent enough.
 *
 *     `leader-choice.ts`, `plan.ts`      who leads, and which view it writes
 *     `requests.ts`, `responses.ts`      reads and compare-and-swaps
 *     `timeouts.ts`                      when a request is given up
 *     `write-visibility.ts`              how a process proves that it shares the members' store
 *     `outage.ts`                        how long members continue without the store
 *     `timeline.ts`, `failover.ts`       what happens when the store has lost writes
 *     `rival-record.ts`                  what a member does with another cluster's record
 *     `ghosts.ts`, `dead-processes.ts`   when evicted members have stopped acting
 *     `attachment/`                      what the layer above keeps in the store
 *     `shared-waits.ts`                  how a new process continues the waits of others
 *     `bootstrap.ts`                     how a process becomes a member when no member responds
 */
import type { Instant, NodeName } from '@holdfast/primitives'
import type { MembershipMessage } from '../model/messages.ts'
import type { MembershipOptions } from '../model/options.ts'
import { checkStoreTiming, storeTimingOf } from '../model/store-timing.ts'
import { isMember, memberOf, type ProcessId, type View } from '../model/view.ts'
import type { Agreement, HeartbeatPart } from '../rules/agreement.ts'
import { withholdsView } from '../rules/departure.ts'
import { reachesQuorum, review } from '../rules/proposal-batching.ts'
import { commonState, startUnlessInvalid } from '../rules/start.ts'
import { isSelfMember, isWitness } from '../rules/state.ts'
import { attachmentPort } from './attachment/port.ts'
import { initialAttachment } from './attachment/state.ts'
import { sendDueTableRequest } from './attachment/table-requests.ts'
import { onTableResponse, timeOutTableRequest } from './attachment/table-responses.ts'
import { forgetCluster } from './bootstrap.ts'
import { onExit, onPeerExited } from './dead-processes.ts'
import { fitsConfirmation, watchFailover } from './failover.ts'
import {
  awaitGhosts,
  extensionsEndAt,
  grantsToGhosts,
  noteInstalled,
  watchGhosts,
} from './ghosts.ts'
import { chooseLeader, hasOwnStore, noteStoreOf, successionOrder } from './leader-choice.ts'
import {
  ageWrites,
  forgetWrites,
  isSupporter,
  learnWriteAge,
  shortenOutage,
  shortLimit,
  supportWithAge,
} from './outage.ts'
import { plan, propose } from './plan.ts'
import { reportView, sendDueRequest } from './requests.ts'
import { onResponse, timeOutRequest } from './responses.ts'
import { initialVisibility, type StoreState } from './store-state.ts'
import { reportWait, storeStatus } from './store-status.ts'
import { adoptTimeline, noteTimelineOf } from './timeline.ts'
import { noteVisibilityOf, onRefusal, probeFirst, screen } from './write-visibility.ts'
export function startByStore(options: MembershipOptions, now: Instant): StoreState {
  const memory = { storageId: undefined, promised: undefined, accepted: undefined, view: undefined }
  const state: StoreState = Object.assign(commonState(options, memory, undefined, now), {
    agreement: byStore,
    given: storeTimingOf(options.store ?? {}),
    register: {
      requests: 0,
      open: undefined,
      askedAt: now,
      lastTookMs: 0,
      hasWritten: false,
      troubledAt: Number.NEGATIVE_INFINITY,
      notBefore: now,
      found: undefined,
      failure: undefined,
      proposal: undefined,
    },
    visibility: initialVisibility(),
    attachment: initialAttachment(now),
    events: new Map(),
    deaths: {
      withoutClients: new Set<string>(),
      era: 0,
      lacksWrites: false,
      formerCluster: undefined,
      formerSince: undefined,
      writtenAt: undefined,
    },
    timeline: {
      seen: undefined,
      since: now,
      failoverAt: Number.POSITIVE_INFINITY,
      confirmed: undefined,
      reports: new Map(),
      warning: undefined,
    },
    outage: { writtenAt: undefined, ceiling: now, grantedAt: new Map(), allGrantedAt: now },
    succession: {
      withoutStore: new Set<NodeName>(),
      outnumbered: undefined,
      polledAt: undefined,
    },
    ghosts: {
      grantedUntil: new Map(),
      evictedAt: now,
      halfMovedAt: undefined,
      active: { epoch: 0, since: now },
      writeDueAt: undefined,
      reportedAt: Number.NEGATIVE_INFINITY,
    },
  })
  forgetWrites(state)
  const errors = checkStoreTiming(state.given)
  if (options.genesis.length > 0 || isWitness(state))
    errors.push('a cluster with a store has no voters')
  startUnlessInvalid(state, errors)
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
  holdsJoin: probeFirst,
  screen,
  status: storeStatus,
  attachment: attachmentPort,
  extensionLimit: shortLimit,
  extensionsEndAt,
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
  onSameNameCluster: () => undefined,
  receive,
  take(state, input) {
    if (state.life.ended) return
    if (input.kind === 'register-answer') {
      onRefusal(state, input)
      onResponse(state, input)
      onTableResponse(state, input)
    }
    if (input.kind === 'exit') onExit(state, input.hadClients ?? true)
    if (input.kind === 'clock-jumped') ageWrites(state, input.lostMs)
  },
  onTimer(state, timer) {
    if (timer === 'register') timeOutRequest(state)
    if (timer === 'table') timeOutTableRequest(state)
  },
  watch(state) {
    const { view } = state.memory
    if (view !== undefined && isSelfMember(state)) watchFailover(state, view)
    if (state.life.ended) return
    if (view !== undefined && successionOrder(state, view).length === 0) forgetCluster(state)
    else if (view !== undefined) {
      if (reachesQuorum(state)) state.succession.outnumbered = undefined
      chooseLeader(state, view)
      awaitGhosts(state, view)
      review(state)
    }
    sendDueRequest(state)
    sendDueTableRequest(state)
    reportWait(state)
  },
}

function adopt(state: StoreState, before: View | undefined, view: View): void {
  const { succession, register } = state
  state.lease.onInstall(true, view.timing)
  shortenOutage(state, view)
  watchGhosts(state, before, view)
  adoptTimeline(state, view)
  reportView(state, view)
  register.proposal = undefined
  succession.outnumbered = undefined
  succession.polledAt = undefined
  for (const names of [succession.withoutStore, state.visibility.lackedBy])
    for (const node of names.keys()) if (memberOf(view, node) === undefined) names.delete(node)
  // With a store, new node names keep appearing and would fill the address table.
  for (const node of state.peers.addresses.keys()) {
    if ((memberOf(view, node) ?? memberOf(before, node)) === undefined)
      state.peers.addresses.delete(node)
  }
}

function heartbeatPart(state: StoreState, view: View): HeartbeatPart {
  const { serial, behind } = state.visibility
  const { seen, confirmed } = state.timeline
  const fields = {
    serial,
    ...(seen !== undefined && { timeline: seen }),
    ...(confirmed && { confirmed: confirmed.id }),
    ...(state.waits.activation !== undefined &&
      !withholdsView(state) && { outstanding: grantsToGhosts(state, view) }),
    ...(!hasOwnStore(state) && { hasNoStore: true }),
    ...(behind && { lacked: behind.lacked }),
  }
  return { fields, alsoTo: [] }
}

function receive(state: StoreState, from: ProcessId, message: MembershipMessage): void {
  if (message.kind === 'support') learnWriteAge(state, from, message)
  if (message.kind === 'exited') onPeerExited(state, from, message.hadClients ?? true)
  if (message.kind !== 'heartbeat') return
  supportWithAge(state, from, message)
  const { view } = state.memory
  if (message.epoch !== view?.epoch || !isMember(view, from)) return
  noteStoreOf(state, from, message)
  noteVisibilityOf(state, from, message)
  noteTimelineOf(state, from, message)
  if (message.outstanding !== undefined) noteInstalled(state, view, from, message.outstanding)
}
