/**
 * Heartbeats, which show that a process is alive and renew its lease.
 *
 *   member ── heartbeat ──► voter     the voter promises its support        `lease/supporter.ts`
 *   member ◄── support ──── voter     the support of a quorum is a lease    `lease/holder.ts`
 */
import type { NodeName } from '@holdfast/primitives'
import { noteActive } from './active-epoch.ts'
import { longestPromiseMs } from './agreed-timing.ts'
import { noteLeader } from '../by-voters/leader-contact.ts'
import type { MessageOf } from '../model/messages.ts'
import {
  electorateOf,
  isSelfMember,
  isVoter,
  isVoterMessage,
  peersOf,
  type State,
  send,
  sendWhenStored,
} from './state.ts'
import { FOUNDER_ID, isMember, type ProcessId, type View } from '../model/view.ts'

/** The lateness score rises when a process runs late. Above this score the process reports no suspects. */
const LATENESS_TO_REPORT_MAX = 3

/** Shows all peers that this process is alive, and asks the voters for their support. */
export function sendHeartbeats(state: State): void {
  const { view } = state.memory
  state.timers.set('heartbeat', state.now + state.timing.heartbeatMs)
  if (view === undefined) return
  state.life.heartbeats += 1
  state.lease.sent(state.life.heartbeats, state.now)
  const { current } = state.role
  const leading = current.kind === 'leader' ? { leading: current.ballot } : {}
  const suspects = state.condition.lateness > LATENESS_TO_REPORT_MAX ? [] : state.members.suspects()
  const audience = [...peersOf(view, state.self.node), state.self.node, ...mayFound(state, view)]
  for (const node of new Set(audience)) {
    send(state, node, {
      kind: 'heartbeat',
      sequence: state.life.heartbeats,
      active: state.activeEpoch,
      ...leading,
      suspects,
      lateness: state.condition.lateness,
    })
  }
}

/**
 * The nodes that could found another cluster of this name: the founder of this one, and the peers that the operator
 * has listed. The leader sends them heartbeats while they are absent. So they join this cluster if they come back
 * without their disks.
 */
function mayFound({ role, options }: State, { names }: View): readonly NodeName[] {
  if (role.current.kind !== 'leader') return []
  const founders = names.filter(({ id }) => id === FOUNDER_ID)
  return [...founders, ...options.seeds].map(({ node }) => node)
}

export function onHeartbeat(state: State, from: ProcessId, message: MessageOf<'heartbeat'>): void {
  if (message.active <= message.epoch) noteActive(state, message.active)
  const { view } = state.memory
  if (view === undefined) return
  if (message.epoch === view.epoch) {
    if (message.leading !== undefined) noteLeader(state, from.node, message.leading)
    if (isMember(view, from)) {
      state.evidence.reports.set(from.node, { suspects: message.suspects, at: state.now })
    } else if (isSelfMember(state)) {
      send(state, from.node, { kind: 'heard' })
    }
  }
  if (!maySupport(state, from, message)) return
  const { promiseMs } = state.timing
  if (!state.supporter.support(from, promiseMs, state.now)) return
  // After a restart this voter waits for as long as the longest promise in the view on its disk. So a
  // longer promise must wait until the new view is on the disk.
  const onDisk = state.out.onDisk?.view
  const isOnDisk = onDisk !== undefined && longestPromiseMs(onDisk) >= promiseMs
  const tell = isOnDisk ? send : sendWhenStored
  tell(state, from.node, {
    kind: 'support',
    supported: from.incarnation,
    echo: message.sequence,
    active: state.activeEpoch,
  })
}

/**
 * True when this voter may support the sender of the heartbeat.
 *
 * - Both must be in the same view, and the sender must be a member. Otherwise voters that missed an
 *   eviction would go on to support the evicted member.
 * - A voter that has accepted a next view supports no member any more. So the promises that it reports with
 *   its acceptance are the last ones of this epoch.
 */
function maySupport(state: State, from: ProcessId, message: MessageOf<'heartbeat'>): boolean {
  const { view, accepted } = state.memory
  if (view === undefined || !isVoter(state)) return false
  const isInSameView = message.epoch === view.epoch && isMember(view, from)
  const mayBeReplaced = accepted !== undefined
  return isInSameView && !mayBeReplaced
}

export function onSupport(state: State, from: ProcessId, message: MessageOf<'support'>): void {
  if (message.active <= message.epoch) noteActive(state, message.active)
  // A late voter may still answer an earlier start of this node.
  if (message.supported !== state.self.incarnation) return
  // The voter checked that both were in one view when it promised. A newer view since then does not end the
  // promise, which the voter remembers across epochs.
  if (!isSelfMember(state) || !isVoterMessage(state, from.node, message)) return
  state.lease.echoed(from.node, message.echo, state.now)
  state.lease.refresh(electorateOf(state))
}
