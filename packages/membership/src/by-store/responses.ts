/**
 * Handles the store's responses. Only acknowledged writes are authoritative: a read may be stale, or may be
 * rolled back.
 */

import type { RegisterAnswer } from '../model/inputs.ts'
import { type SharedRecord, serialOf, sharedRecordRefusal } from '../model/shared-record.ts'
import { keepaliveMs, requestMs } from '../model/store-timing.ts'
import { isMember, type View } from '../model/view.ts'
import { haltOnTimingMismatch } from '../rules/agreed-timing.ts'
import { sendView } from '../rules/catch-up.ts'
import { learnWithActive, loseMembership } from '../rules/installation.ts'
import { compareProtocol } from '../rules/protocol.ts'
import { epochOf, halt, isSelfMember, learnAddress, peersOf } from '../rules/state.ts'
import { noteAnswer } from './attachment/state.ts'
import { forgetCluster, isVacant } from './bootstrap.ts'
import { noteDeaths } from './dead-processes.ts'
import { noteWrite, outageOf } from './outage.ts'
import { isRival, mustYieldTo } from './rival-record.ts'
import { noteEvent, pruneEvents } from './shared-waits.ts'
import {
  BEHIND,
  initialVisibility,
  type KnownWrite,
  type OpenRequest,
  type StoreState,
  storeTiming,
} from './store-state.ts'
import { noteTimeline } from './timeline.ts'
import { deadlineOf, hasLostSlowRace } from './timeouts.ts'
import {
  answerProbes,
  isOlder,
  isOnCopy,
  lacks,
  mayPutBack,
  noteVisibility,
} from './write-visibility.ts'

const LOST_RACE = "the store is slow, and another member's write came first"

export function onResponse(state: StoreState, answer: RegisterAnswer): void {
  const { register } = state
  const { open } = register
  if (open?.number !== answer.request) return
  endRequest(state)
  register.hasWritten = answer.outcome === 'swapped'
  noteAnswer(state.attachment, answer, open.sentAt, state.now)
  const knownEvents = state.events.size
  if (answer.nearby !== undefined || answer.outcome === 'found')
    noteDeaths(state, answer.nearby ?? { dead: [], era: 0 })
  if (answer.outcome === 'unknown') {
    onFailure(state, open, answer.reason)
    return
  }
  if (answer.outcome === 'found' && hasLostSlowRace(state, open)) onFailure(state, open, LOST_RACE)
  else onSuccess(state, open)
  if (answer.outcome === 'found') onFound(state, answer, open)
  else if (open.next !== undefined) onSwapped(state, open.next, open)
  for (const { event, ageMs } of answer.journal ?? []) noteEvent(state, event, ageMs)
  pruneEvents(state)
  // Others may be waiting for a new proof of death, or know an earlier time of it.
  if (state.events.size > knownEvents && !isSelfMember(state)) state.visibility.readAt = state.now
}

function endRequest({ register, timing, now }: StoreState): void {
  register.open = undefined
  register.lastTookMs = now - register.askedAt
  if (register.failure !== undefined || register.lastTookMs > timing.heartbeatMs)
    register.troubledAt = now
}

/** Times out the pending request. If the store executes it later, a read will show that. */
export function timeOutRequest(state: StoreState): void {
  const { open } = state.register
  if (open === undefined || state.now < deadlineOf(state, open)) return
  const reason = `no answer within ${Math.round(requestMs(storeTiming(state)))} ms`
  onResponse(state, { kind: 'register-answer', request: open.number, outcome: 'unknown', reason })
}

function onSuccess(state: StoreState, open: OpenRequest): void {
  const { register, succession, out, timers, now } = state
  if (succession.outnumbered !== undefined) succession.outnumbered.answeredAt ??= now
  // A replica answers reads, so only a write shows that writes work again.
  if (register.failure === undefined || (open.next === undefined && register.failure.isOfWrite))
    return
  register.failure = undefined
  out.observe({ kind: 'store-answers' })
  timers.set('heartbeat', now)
}

function onFailure(state: StoreState, open: OpenRequest, reason: string): void {
  const { register, now } = state
  if (register.failure?.reason !== reason) state.out.observe({ kind: 'store-away', reason })
  if (register.failure === undefined) state.timers.set('heartbeat', now)
  register.failure = {
    reason,
    isOfWrite: open.next !== undefined,
    isAnswered: reason === LOST_RACE,
    askedAt: register.askedAt,
  }
  // A request that has run into its timeout has paused long enough.
  register.notBefore = register.askedAt + keepaliveMs(storeTiming(state)) / 2
  // The reasons for the view may be gone when the store is back.
  register.proposal = undefined
  state.succession.outnumbered = undefined
}

function onSwapped(state: StoreState, record: SharedRecord, open: OpenRequest): void {
  const { memory } = state
  const { view } = record
  const { sentAt, probers } = open
  if (state.visibility.behind !== undefined) state.out.observe({ kind: 'record-put-back' })
  reportBootstrap(state, view)
  noteRecord(state, record)
  if (state.life.ended) return
  state.attachment.inRecord =
    record.attachment?.table === 'required' ? undefined : record.attachment
  setBehind(state, undefined)
  state.visibility.isProven = true
  state.visibility.serial = Math.max(state.visibility.serial, serialOf(record) ?? 0)
  const before = memory.view
  const isNew = view.epoch > epochOf(state)
  learnWithActive(state, view, record.active)
  const own = isSelfMember(state) ? memory.view : undefined
  if (sentAt !== undefined && own?.clusterId === view.clusterId) noteWrite(state, own, sentAt)
  answerProbes(state, probers)
  if (!isNew) return
  const audience = [before ?? view, view].flatMap((one) => peersOf(one, state.self.node))
  for (const node of new Set(audience)) sendView(state, node)
}

function reportBootstrap(state: StoreState, view: View): void {
  const former = state.register.found?.record?.view
  if (former === undefined || former.clusterId === view.clusterId) return
  if (isSelfMember(state) || isVacant(former)) return
  const nodes = former.members.map(({ node }) => node)
  state.out.observe({ kind: 'founded-over', nodes, isCopy: isOnCopy(state) })
}

function onFound(
  state: StoreState,
  answer: RegisterAnswer & { readonly outcome: 'found' },
  { known }: OpenRequest,
): void {
  const refusal = sharedRecordRefusal(answer.record)
  if (refusal !== undefined) {
    halt(state, refusal)
    return
  }
  const { register, memory } = state
  noteTimeline(state, answer)
  const record = answer.record as SharedRecord | undefined
  const before = register.found?.record
  // A compare-and-swap that fails yet finds the same record got a stale read. Back off before retrying.
  const isSame = register.found !== undefined && before?.stamp === record?.stamp
  if (isSame) {
    register.notBefore = state.now + state.timing.retryMs
    register.proposal = undefined
  }
  noteRecord(state, record)
  if (state.life.ended) return
  if (memory.view !== undefined && isSelfMember(state)) {
    const owed = state.visibility.behind?.owed ?? known
    if (owed !== undefined) setBehind(state, lacks(record, owed) ? (known ?? owed) : undefined)
    checkMembership(state, memory.view, record)
  } else if (record !== undefined) {
    const wasProven = state.visibility.isProven
    state.visibility.isForeign = answer.isForeign === true
    noteVisibility(state, record, before)
    prepareJoin(state, record.view, !isSame || wasProven !== state.visibility.isProven)
  }
}

function noteRecord(state: StoreState, record: SharedRecord | undefined): void {
  const { register, memory, now } = state
  const { found } = register
  const isOtherCluster = record?.view.clusterId !== state.agreement.clusterId(state)
  if (found === undefined || found.record?.stamp !== record?.stamp) {
    register.found = { record, since: now, isChange: found !== undefined }
  }
  if (!isOtherCluster) return
  if (memory.view === undefined || !isSelfMember(state)) {
    forgetCluster(state)
    state.peers.addresses.clear()
    state.visibility = initialVisibility()
  } else if (record && isRival(record, memory.view) && mustYieldTo(state, record, found?.record)) {
    loseMembership(state, 'the store has the record of another cluster with this name')
  }
}

/** `missed`: the write that the store lacks, if it lacks one. */
function setBehind(state: StoreState, missed: KnownWrite | undefined): void {
  const { visibility, register, now } = state
  const before = visibility.behind
  visibility.behind = missed && { since: now, owed: missed, ...before, lacked: missed.serial }
  if (before?.lacked !== visibility.behind?.lacked) state.timers.set('heartbeat', now)
  if ((before === undefined) === (missed === undefined)) return
  register.proposal = undefined
  state.out.observe(missed ? { kind: 'store-away', reason: BEHIND } : { kind: 'store-answers' })
}

/**
 * Stops this member if the record evicts it or its store stays behind. Stopping is always safe, so it needs
 * no write.
 */
function checkMembership(state: StoreState, own: View, record: SharedRecord | undefined): void {
  const { behind } = state.visibility
  if (behind !== undefined) {
    // Stop early: a joining node on the same store takes over after the full outage time.
    const isLate = state.now - behind.since >= outageOf(own) / 2
    if (isLate && !mayPutBack(state, own)) loseMembership(state, BEHIND)
  } else if (record !== undefined && !isOlder(record, own) && !isMember(record.view, state.self)) {
    loseMembership(state, `view ${record.view.epoch}: ${record.view.reason}`)
  }
}

/**
 * Learns where to send join requests. A process that is incompatible with the cluster halts before it writes
 * anything.
 */
function prepareJoin(state: StoreState, view: View, isNew: boolean): void {
  if (isVacant(view)) return
  compareProtocol(state, view)
  if (!state.life.ended) haltOnTimingMismatch(state, view.timing)
  if (state.life.ended) return
  for (const { node, address } of view.members) learnAddress(state, node, address)
  if (isNew) state.timers.set('join', state.now)
}
