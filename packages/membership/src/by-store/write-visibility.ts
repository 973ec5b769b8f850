/**
 * Detects copies of the store.
 *
 * Invariant: a process is a member only while the members' writes are visible in its own store. A copied
 * database has the members' addresses and keys. If a node on the copy could join, two members could each
 * win a compare-and-swap in their own database, and decide different views for one epoch.
 *
 * So writes carry increasing sequence numbers (`serial`), and members announce the latest. A read that starts
 * afterwards must return that write or a later one.
 *
 * - A joining node sends a probe (`knock`). The leader writes, and replies with the sequence number. No copy
 *   made before the probe has that write. Until the node has read it, it exchanges no other messages with the
 *   members. If the record was written under another store address, the node does not even probe until it has
 *   seen a write. Members refuse the connection of a node whose key went to a copy, which counts as their reply.
 * - A member reads periodically, and before it writes on top of another member's write. If its store lacks
 *   the latest write, it is *behind*: it writes nothing, and stops before a joining node could take over in
 *   its store.
 * - The majority's store wins. When a majority is behind, as after a restore, the others stop writing and
 *   announce that. Only then does a member that is behind write its view back.
 *
 * So a cluster's acknowledged writes form a single history, to which a joining node on a copy adds nothing.
 */

import type { NodeName } from '@holdfast/primitives'
import { olderPeer } from '@holdfast/primitives/internal'
import type { RegisterAnswer } from '../model/inputs.ts'
import { PENDING_JOINS_MAX } from '../model/limits.ts'
import type { MembershipMessage, MessageBody, MessageOf } from '../model/messages.ts'
import { type SharedRecord, serialOf } from '../model/shared-record.ts'
import { keepaliveMs } from '../model/store-timing.ts'
import { memberOf, type ProcessId, type View } from '../model/view.ts'
import { isTooOld } from '../rules/protocol.ts'
import { halt, isLeader, isSelfMember, send, toMessage } from '../rules/state.ts'
import { areMostBehind, hasOwnStore, hasStore, successionOrder } from './leader-choice.ts'
import { mayOverwrite } from './rival-record.ts'
import {
  hasLease,
  type KnownWrite,
  mayBeRelocatedCopy,
  type Prober,
  type StoreState,
} from './store-state.ts'

/** True when the record is gone, is of another cluster, or is from before the view. */
export function isOlder(record: SharedRecord | undefined, view: View): boolean {
  return record?.view.clusterId !== view.clusterId || record.view.epoch < view.epoch
}

/**
 * True when the record predates a known write. A write from before 0.2.0 may have no sequence number; then
 * only its view counts.
 */
export function lacks(record: SharedRecord | undefined, { view, serial }: KnownWrite): boolean {
  const isSameView = record?.view.clusterId === view.clusterId && record.view.epoch === view.epoch
  return isSameView ? (serialOf(record) ?? serial) < serial : isOlder(record, view)
}

// --- joining node ---

/** Call this with each record that a non-member reads, and with the previous one. */
export function noteVisibility(
  state: StoreState,
  record: SharedRecord,
  before: SharedRecord | undefined,
): void {
  const { visibility } = state
  const serial = serialOf(record)
  visibility.seesWrites ||=
    before?.view.clusterId === record.view.clusterId && before.stamp !== record.stamp
  // An older member has no key, so no message would show that it lives.
  if (visibility.seesWrites && record.view.members.some((one) => isTooOld(state, one)))
    halt(state, olderPeer('a member'))
  visibility.isProven ||= serial !== undefined && serial >= (visibility.awaited?.serial ?? Infinity)
}

/**
 * True when this process sees none of the members' writes, although they answered its probe or know the store
 * by another address.
 */
export function isOnCopy(state: StoreState): boolean {
  const { visibility, register, timing, now } = state
  if (visibility.isProven) return false
  if (mayBeRelocatedCopy(state))
    return now - (register.found?.since ?? now) > 2 * keepaliveMs(state.given)
  return now - (visibility.awaited?.at ?? visibility.refusedAt ?? now) > 2 * timing.heartbeatMs
}

/**
 * Probes instead of requesting to join, until write visibility is proven. Returns true if the join request
 * must wait.
 */
export function probeFirst(state: StoreState, node: NodeName): boolean {
  const { visibility, register, options, self } = state
  if (visibility.isProven) return false
  const record = register.found?.record
  if (record === undefined || !isProbeDue(state) || node === self.node) return true
  if (mayBeRelocatedCopy(state)) return true
  // A member with this name may live at another address. A second connection in its name would disturb its messages.
  const { address = options.self.address } = memberOf(record.view, self.node) ?? {}
  // A process with an exclusive name must probe anyway: it takes over its member slot if no member responds.
  const isExclusive = options.store?.exclusiveName === true
  const mayDisturb = !visibility.seesWrites && !isExclusive && address !== options.self.address
  if (serialOf(record) !== undefined && !mayDisturb)
    send(state, node, { kind: 'knock', wants: record.view.clusterId })
  return true
}

/** One reply is enough, except for a former member: it must start no cluster while the others write. */
function isProbeDue({ visibility, deaths, given, now }: StoreState): boolean {
  const { awaited, answeredAt = now } = visibility
  if (awaited === undefined) return true
  const isFormerMember = (deaths.formerCluster ?? deaths.formerSince) !== undefined
  return isFormerMember && now >= answeredAt + keepaliveMs(given)
}

/**
 * Consumes probes and their replies, and all other messages until write visibility is proven. Returns true if
 * it consumed the message.
 */
export function screen(state: StoreState, from: ProcessId, message: MembershipMessage): boolean {
  const { visibility } = state
  if (message.kind === 'knock') onProbe(state, from, message)
  else if (message.kind === 'written') onWritten(state, message)
  else if (visibility.isProven) return false
  else if (message.clusterId !== undefined) visibility.heardAt = state.now
  return true
}

function onProbe(state: StoreState, from: ProcessId, probe: MessageOf<'knock'>): void {
  const { timers, timing, now } = state
  const { probers } = state.visibility
  const { view } = state.memory
  if (!isSelfMember(state) || probe.wants !== view?.clusterId) return
  // The prober's previous incarnation may have been the leader, so every member answers a process with a
  // member's name.
  const hasMemberName = memberOf(view, from.node) !== undefined
  const knocker = { ...from, address: probe.address }
  // Even a member without store access must keep that process from taking over the slot under a new cluster
  // id.
  if (hasMemberName) sendToProber(state, knocker, { kind: 'heard' })
  if ((hasMemberName || isLeader(state)) && probers.size < PENDING_JOINS_MAX)
    probers.set(from.node, knocker)
  // Start batching changes now, so that the probe adds no latency to the join.
  if (isLeader(state) && timers.get('batch') === undefined)
    timers.set('batch', now + timing.batchMs)
}

/** Bypasses the address table, because a member may have the prober's name. */
function sendToProber(state: StoreState, { node, address }: Prober, body: MessageBody): void {
  state.out.send({ node, address }, toMessage(state, body))
}

/** Call this when a write is acknowledged, with the processes that probed before it began. */
export function answerProbes(state: StoreState, probers: readonly Prober[]): void {
  const { serial } = state.visibility
  for (const one of probers)
    sendToProber(state, one, { kind: 'written', knocker: one.incarnation, serial })
}

function onWritten(state: StoreState, { knocker, serial }: MessageOf<'written'>): void {
  const { visibility, self, register, now } = state
  if (knocker !== self.incarnation || visibility.isProven) return
  visibility.answeredAt = now
  if (visibility.awaited !== undefined) return
  visibility.awaited = { serial, at: now }
  visibility.readAt = now
  register.notBefore = now
}

/** A probe has not got through, and yet has shown that a member runs. */
export function onRefusal({ visibility, now }: StoreState, { refusal }: RegisterAnswer): void {
  if (refusal === undefined || visibility.isProven) return
  visibility.heardAt = now
  if (refusal === 'unchecked') return
  visibility.answeredAt = now
  visibility.refusedAt ??= now
}

// --- member ---

/** What this member knows to be written. */
export function knownWriteOf(state: StoreState): KnownWrite | undefined {
  const { view } = state.memory
  return view && isSelfMember(state) ? { view, serial: state.visibility.serial } : undefined
}

/** Records the store state reported in a heartbeat from a member of the same view. */
export function noteVisibilityOf(
  state: StoreState,
  from: ProcessId,
  { serial = 0, lacked }: MessageOf<'heartbeat'>,
): void {
  const { visibility, timers, now } = state
  const hadStore = hasOwnStore(state)
  const isAlarm = lacked !== undefined && !visibility.lackedBy.has(from.node)
  if (isAlarm || (visibility.behind !== undefined && serial > visibility.serial))
    visibility.readAt = now
  visibility.serial = Math.max(visibility.serial, serial)
  if (lacked === undefined) visibility.lackedBy.delete(from.node)
  else visibility.lackedBy.set(from.node, lacked)
  if (hadStore !== hasOwnStore(state)) timers.set('heartbeat', now)
}

/** True when the majority's store was rolled back, and this member may overwrite the record with its view. */
export function mayPutBack(state: StoreState, view: View): boolean {
  const { register } = state
  if (!areMostBehind(state)) return false
  if (successionOrder(state, view).some((member) => hasStore(state, member))) return false
  if (!mayOverwrite(state, view)) return false
  // Only a member with a lease knows that no later view has become active, and was lost with the record.
  return hasLease(state) || !isOlder(register.found?.record, view)
}
