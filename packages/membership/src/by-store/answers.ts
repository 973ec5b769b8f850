/** Handles the answers of the store. Writes are truth, and reads are hints: a read may be old, or may be undone. */
import type { Instant } from '@holdfast/primitives'
import type { RegisterAnswer } from '../model/inputs.ts'
import { type SharedRecord, sharedRecordRefusal } from '../model/shared-record.ts'
import { beatMs, requestMs } from '../model/store-timing.ts'
import { isMember, type View } from '../model/view.ts'
import { haltUnlessGiven } from '../rules/agreed-timing.ts'
import { learnWithActive, loseSeat } from '../rules/installation.ts'
import { compareProtocol } from '../rules/protocol.ts'
import { sendView } from '../rules/spread.ts'
import { epochOf, halt, isSelfMember, learnAddress, peersOf } from '../rules/state.ts'
import { forgetCluster, isVacant } from './entry.ts'
import { noteWrite, outageOf } from './outage.ts'
import { isOlder } from './requests.ts'
import { hasLease, type OpenRequest, type StoreState, storeTiming } from './store-state.ts'
export function onAnswer(state: StoreState, answer: RegisterAnswer): void {
  const { register } = state
  const { open } = register
  if (open?.number !== answer.request) return
  register.open = undefined
  if (answer.outcome === 'unknown') {
    onFailure(state, open, answer.reason)
    return
  }
  // A replica answers reads, so only a write shows that writes work again.
  if (register.failure !== undefined && (open.next !== undefined || !register.failure.isOfWrite)) {
    register.failure = undefined
    state.out.observe({ kind: 'store-answers' })
    state.timers.set('heartbeat', state.now)
  }
  if (answer.outcome === 'found') onFound(state, answer.record)
  else if (open.next !== undefined) onSwapped(state, open.next, open.sentAt)
}

/** Gives up a request that has no answer in time. If the store carries it out later, a read will show that. */
export function giveUpRequest(state: StoreState): void {
  const { open } = state.register
  if (open === undefined || state.now < open.until) return
  const reason = `no answer within ${Math.round(requestMs(storeTiming(state)))} ms`
  onAnswer(state, { kind: 'register-answer', request: open.number, outcome: 'unknown', reason })
}

function onFailure(state: StoreState, open: OpenRequest, reason: string): void {
  const { register, now } = state
  if (register.failure?.reason !== reason) state.out.observe({ kind: 'store-away', reason })
  if (register.failure === undefined) state.timers.set('heartbeat', now)
  register.failure = { reason, isOfWrite: open.next !== undefined }
  register.notBefore = now + beatMs(storeTiming(state)) / 2
  // The reasons for the view may be gone when the store is back.
  register.proposal = undefined
  state.line.outnumberedSince = undefined
}

function onSwapped(state: StoreState, record: SharedRecord, sentAt: Instant | undefined): void {
  const { register, memory } = state
  const { view } = record
  const before = memory.view
  if (register.behindSince !== undefined) state.out.observe({ kind: 'record-put-back' })
  noteRecord(state, record)
  if (state.life.ended) return
  const isNews = view.epoch > epochOf(state)
  learnWithActive(state, view, record.active)
  const own = isSelfMember(state) ? memory.view : undefined
  if (sentAt !== undefined && own?.clusterId === view.clusterId) noteWrite(state, own, sentAt)
  if (!isNews) return
  const audience = [before ?? view, view].flatMap((one) => peersOf(one, state.self.node))
  for (const node of new Set(audience)) sendView(state, node)
}

function onFound(state: StoreState, value: unknown): void {
  const refusal = sharedRecordRefusal(value)
  if (refusal !== undefined) {
    halt(state, refusal)
    return
  }
  const { register, memory } = state
  const record = value as SharedRecord | undefined
  // A swap that fails and finds nothing new has read an old copy. The next attempt waits for a fresh one.
  const isSame = register.found !== undefined && register.found.record?.stamp === record?.stamp
  if (isSame) {
    register.notBefore = state.now + state.timing.retryMs
    register.proposal = undefined
  }
  noteRecord(state, record)
  if (state.life.ended) return
  if (memory.view !== undefined && isSelfMember(state)) checkSeat(state, memory.view, record)
  else if (record !== undefined) approach(state, record.view, !isSame)
}

function noteRecord(state: StoreState, record: SharedRecord | undefined): void {
  const { register, memory, now } = state
  const { found } = register
  const isOtherCluster =
    record !== undefined && record.view.clusterId !== state.agreement.clusterId(state)
  if (found === undefined || found.record?.stamp !== record?.stamp) {
    register.found = { record, since: now, isChange: found !== undefined }
  }
  const isBehind = memory.view !== undefined && isSelfMember(state) && isOlder(record, memory.view)
  register.behindSince = isBehind ? (register.behindSince ?? now) : undefined
  if (!isOtherCluster || isBehind) return
  if (isSelfMember(state))
    loseSeat(state, 'the store has the record of another cluster with this name')
  else forgetCluster(state)
}

/** To stop is always safe, so a member does that without a write. */
function checkSeat(state: StoreState, own: View, record: SharedRecord | undefined): void {
  const { behindSince } = state.register
  if (behindSince !== undefined) {
    if (hasLease(state) || state.now - behindSince < outageOf(own)) return
    loseSeat(state, 'the store has lost the newest record')
  } else if (record !== undefined && !isMember(record.view, state.self)) {
    loseSeat(state, `view ${record.view.epoch}: ${record.view.reason}`)
  }
}

/** Learns whom to ask for admission. A process that does not fit the cluster halts before it writes anything. */
function approach(state: StoreState, view: View, isNews: boolean): void {
  if (isVacant(view)) return
  compareProtocol(state, view)
  if (!state.life.ended) haltUnlessGiven(state, view.timing)
  if (state.life.ended) return
  for (const { node, address } of view.members) learnAddress(state, node, address)
  if (isNews) state.timers.set('join', state.now)
}
