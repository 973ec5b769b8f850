/**
 * Heartbeats, which show that a process is alive and renew its lease.
 *
 *     member ── heartbeat ──► voter     the voter records a lease grant     `lease/supporter.ts`
 *     member ◄── support ──── voter     grants from a quorum make a lease   `lease/holder.ts`
 */

import type { MessageBody, MessageOf } from '../model/messages.ts'
import { isMember, type ProcessId } from '../model/view.ts'
import { noteActive } from './active-epoch.ts'
import { handoverPart } from './departure.ts'
import { unpublishedData } from './member-data.ts'
import { electorateOf, isSelfMember, peersOf, type State, send } from './state.ts'

/** The lateness score rises when a process runs late. Above this score the process reports no suspects. */
const LATENESS_TO_REPORT_MAX = 3

/** Shows all peers that this process is alive, and requests lease grants from the voters. */
export function sendHeartbeats(state: State): void {
  const { view } = state.memory
  state.timers.set('heartbeat', state.now + state.timing.heartbeatMs)
  if (view === undefined) return
  state.life.heartbeats += 1
  state.lease.sent(state.life.heartbeats, state.now)
  const { fields, alsoTo } = state.agreement.heartbeatPart(state, view)
  const suspects = state.condition.lateness > LATENESS_TO_REPORT_MAX ? [] : state.members.suspects()
  const own = { ...unpublishedData(state, view), ...handoverPart(state) }
  const audience = [...peersOf(view, state.self.node), state.self.node, ...alsoTo]
  for (const node of new Set(audience)) {
    send(state, node, {
      kind: 'heartbeat',
      sequence: state.life.heartbeats,
      active: state.activeEpoch,
      ...fields,
      ...own,
      suspects,
      lateness: state.condition.lateness,
    })
  }
}

export function onHeartbeat(state: State, from: ProcessId, message: MessageOf<'heartbeat'>): void {
  // A process gets its own heartbeat as part of another input.
  const { suspects, data, isHandingOver } = message
  state.evidence.isRoutine =
    suspects.length === 0 && data === undefined && from.node !== state.self.node
  if (message.active <= message.epoch) noteActive(state, message.active)
  const { view } = state.memory
  if (view === undefined || message.epoch !== view.epoch) return
  if (isMember(view, from)) {
    state.evidence.reports.set(from.node, { suspects, at: state.now, data, isHandingOver })
  } else if (isSelfMember(state)) {
    send(state, from.node, { kind: 'heard' })
  }
}

/**
 * Grants a lease to the sender of a heartbeat, and returns the reply; `undefined` if it is refused.
 *
 * The sender must be a member of this process's view, and the grant must count in no other view. Otherwise
 * processes that missed an eviction would keep renewing the evicted member's lease.
 *
 * On a store, the member itself checks the grant's epoch (`isSupporter`). So a heartbeat that has crossed a view
 * change is answered too, right after the new view. Without that, the many views of a deploy would starve a slow
 * member's lease.
 */
export function grantLease(
  state: State,
  from: ProcessId,
  message: MessageOf<'heartbeat'>,
): Extract<MessageBody, { readonly kind: 'support' }> | undefined {
  const { view } = state.memory
  if (view === undefined) return undefined
  const isCatchingUp = view.store !== undefined && message.epoch < view.epoch
  const mayGrant = (message.epoch === view.epoch || isCatchingUp) && isMember(view, from)
  if (!mayGrant) return undefined
  if (!state.supporter.support(from, state.timing.promiseMs, state.now)) return undefined
  const active = state.activeEpoch
  return { kind: 'support', supported: from.incarnation, echo: message.sequence, active }
}

export function onSupport(state: State, from: ProcessId, message: MessageOf<'support'>): void {
  if (message.active <= message.epoch) noteActive(state, message.active)
  // A delayed grant may be meant for an earlier incarnation of this node.
  if (message.supported !== state.self.incarnation) return
  if (!isSelfMember(state) || !state.agreement.isSupporter(state, from, message)) return
  state.lease.echoed(from.node, message.echo, state.now)
  state.lease.refresh(electorateOf(state))
}
