/**
 * One record: a process is a member only while it sees the members' writes in its own store.
 *
 * A database gets copied, and a copy has the addresses and the secret of the members. So the writes have rising *serials*,
 * and the members tell the newest one. A read that begins afterwards must return that write, or a later one.
 *
 * - A newcomer *knocks*. The leader writes, and answers with the serial. No copy from before the knock has that write.
 *   Until the newcomer has read it, it says nothing else to the members, and hears nothing else from them.
 *   If the record was written under another address, the newcomer does not even knock until it has seen a write.
 * - A member reads from time to time, and before it writes on top of another member's write. If its store lacks the newest
 *   write, the member is *behind*. It writes nothing then, and ends before a newcomer could take over in its store.
 * - The store of most members counts. When those are behind, as after a restore, the others stop writing and say so.
 *   Only then does a member that is behind put its view back.
 *
 * So the acknowledged writes of a cluster form one line, and a newcomer on a copy adds none to it.
 */
import type { NodeName } from '@holdfast/primitives'
import { PENDING_JOINS_MAX } from '../model/limits.ts'
import type { MembershipMessage, MessageBody, MessageOf } from '../model/messages.ts'
import { type SharedRecord, serialOf } from '../model/shared-record.ts'
import { beatMs } from '../model/store-timing.ts'
import { memberOf, type ProcessId, type View } from '../model/view.ts'
import { isLeader, isSelfMember, send, toMessage } from '../rules/state.ts'
import { areMostBehind, hasOwnStore, hasStore, lineOf } from './line.ts'
import { mayOverwrite } from './rival-record.ts'
import { hasLease, type Knocker, type Known, type StoreState } from './store-state.ts'

/** True when the record is gone, is of another cluster, or is from before the view. */
export function isOlder(record: SharedRecord | undefined, view: View): boolean {
  return record?.view.clusterId !== view.clusterId || record.view.epoch < view.epoch
}

/** True when the record is from before a known write. A write of 290adb28 has no serial, so only its view counts. */
export function lacks(record: SharedRecord | undefined, { view, serial }: Known): boolean {
  const isSameView = record?.view.clusterId === view.clusterId && record.view.epoch === view.epoch
  return isSameView ? (serialOf(record) ?? serial) < serial : isOlder(record, view)
}

// --- a newcomer ------------------------------------------------------------------------------------

/** Call this with each record that a process without a seat finds, and with the one that it found before. */
export function noteSight(
  state: StoreState,
  record: SharedRecord,
  before: SharedRecord | undefined,
): void {
  const { sight } = state
  const serial = serialOf(record)
  sight.seesWrites ||=
    before?.view.clusterId === record.view.clusterId && before.stamp !== record.stamp
  // A writer of 290adb28 answers no knock. Its next write has to do as the proof.
  const isFresh =
    serial === undefined
      ? sight.seesWrites
      : serial >= (sight.awaited?.serial ?? Number.POSITIVE_INFINITY)
  sight.isProven ||= isFresh
}

/** True while the store may be a copy at a new address. The process sends nothing to the members then. */
export function keepsAway({ sight }: StoreState): boolean {
  return sight.isForeign && !sight.seesWrites
}

/** True when the store of this process shows no write of the members, who have answered or have another address for it. */
export function isOnCopy(state: StoreState): boolean {
  const { sight, register, timing, now } = state
  if (sight.isProven) return false
  if (keepsAway(state)) return now - (register.found?.since ?? now) > 2 * beatMs(state.given)
  return now - (sight.awaited?.at ?? now) > 2 * timing.heartbeatMs
}

/** Stands in for a request for admission, until this process has its proof. Returns true when it did. */
export function knockFirst(state: StoreState, node: NodeName): boolean {
  const { sight, register, options, self } = state
  if (sight.isProven) return false
  const record = register.found?.record
  if (record === undefined || sight.awaited !== undefined || node === self.node) return true
  if (keepsAway(state)) return true
  // A member with this name may live at another address. A second connection in its name would disturb its messages.
  const { address = options.self.address } = memberOf(record.view, self.node) ?? {}
  // A process with an exclusive name must knock all the same: it takes its seat when no member answers.
  const isExclusive = options.store?.exclusiveName === true
  const mayDisturb = !sight.seesWrites && !isExclusive && address !== options.self.address
  if (serialOf(record) !== undefined && !mayDisturb)
    send(state, node, { kind: 'knock', wants: record.view.clusterId })
  return true
}

/** Takes the messages about knocks, and all messages for a process without its proof. Returns true when it did. */
export function screen(state: StoreState, from: ProcessId, message: MembershipMessage): boolean {
  const { sight } = state
  if (message.kind === 'knock') onKnock(state, from, message)
  else if (message.kind === 'written') onWritten(state, message)
  else if (sight.isProven) return false
  else if (message.clusterId !== undefined) sight.heardAt = state.now
  return true
}

function onKnock(state: StoreState, from: ProcessId, knock: MessageOf<'knock'>): void {
  const { timers, timing, now } = state
  const { knockers } = state.sight
  const { view } = state.memory
  if (!isSelfMember(state) || knock.wants !== view?.clusterId) return
  // The leader may have died with the knocker's predecessor, so each member answers a process with a member's name.
  const isNamesake = memberOf(view, from.node) !== undefined
  const knocker = { ...from, address: knock.address }
  // A member without its store must still keep that process from taking the seat in a cluster of its own.
  if (isNamesake) tell(state, knocker, { kind: 'heard' })
  if ((isNamesake || isLeader(state)) && knockers.size < PENDING_JOINS_MAX)
    knockers.set(from.node, knocker)
  // The leader gathers changes from now on, so that the proof adds no time to the admission.
  if (isLeader(state) && timers.get('batch') === undefined)
    timers.set('batch', now + timing.batchMs)
}

/** The address of a knocker stays out of the address book, because a member may have its name. */
function tell(state: StoreState, { node, address }: Knocker, body: MessageBody): void {
  state.out.send({ node, address }, toMessage(state, body))
}

/** Call this when a write is acknowledged, with the processes that had knocked before it began. */
export function answerKnocks(state: StoreState, knockers: readonly Knocker[]): void {
  const { serial } = state.sight
  for (const one of knockers)
    tell(state, one, { kind: 'written', knocker: one.incarnation, serial })
}

function onWritten(state: StoreState, { knocker, serial }: MessageOf<'written'>): void {
  const { sight, self, register, now } = state
  if (knocker !== self.incarnation || sight.isProven || sight.awaited !== undefined) return
  sight.awaited = { serial, at: now }
  sight.readAt = now
  register.notBefore = now
}

// --- a member --------------------------------------------------------------------------------------

/** What this member knows to be written. */
export function knownOf(state: StoreState): Known | undefined {
  const { view } = state.memory
  return view && isSelfMember(state) ? { view, serial: state.sight.serial } : undefined
}

/** Takes what the heartbeat of a member in the same view says about the store. */
export function noteSightOf(
  state: StoreState,
  from: ProcessId,
  { serial = 0, lacked }: MessageOf<'heartbeat'>,
): void {
  const { sight, timers, now } = state
  const hadStore = hasOwnStore(state)
  const isAlarm = lacked !== undefined && !sight.lackedBy.has(from.node)
  if (isAlarm || (sight.behind !== undefined && serial > sight.serial)) sight.readAt = now
  sight.serial = Math.max(sight.serial, serial)
  if (lacked === undefined) sight.lackedBy.delete(from.node)
  else sight.lackedBy.set(from.node, lacked)
  if (hadStore !== hasOwnStore(state)) timers.set('heartbeat', now)
}

/** True when the store of most members has gone back, and this member may write its view over the record. */
export function mayPutBack(state: StoreState, view: View): boolean {
  const { register } = state
  if (!areMostBehind(state)) return false
  if (lineOf(state, view).some((member) => hasStore(state, member))) return false
  if (!mayOverwrite(state, view)) return false
  // Only a member with a lease knows that no later view has been lost with the record.
  return hasLease(state) || !isOlder(register.found?.record, view)
}
