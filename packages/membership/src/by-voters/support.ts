/** The voters' part in heartbeats: the leader shows its ballot, and voters answer with their support. */
import type { NodeName } from '@holdfast/primitives'
import type { MessageOf } from '../model/messages.ts'
import { FOUNDER_ID, type ProcessId, type View } from '../model/view.ts'
import { longestPromiseMs } from '../rules/agreed-timing.ts'
import type { HeartbeatPart } from '../rules/agreement.ts'
import { promiseSupport } from '../rules/heartbeat.ts'
import { isVoter, send } from '../rules/state.ts'
import { noteLeader } from './leader-contact.ts'
import { sendWhenStored, type VoterState } from './voter-state.ts'
export function heartbeatPart(state: VoterState, view: View): HeartbeatPart {
  const { current } = state.role
  if (current.kind !== 'leader') return { fields: {}, alsoTo: [] }
  return { fields: { leading: current.ballot }, alsoTo: mayFound(state, view) }
}

/**
 * The nodes that could found another cluster of this name: the founder of this one, and the peers that the operator
 * has listed. The leader sends them heartbeats while they are absent. So they join this cluster if they come back
 * without their disks.
 */
function mayFound({ options }: VoterState, { names }: View): readonly NodeName[] {
  const founders = names.filter(({ id }) => id === FOUNDER_ID)
  return [...founders, ...options.seeds].map(({ node }) => node)
}

export function answerHeartbeat(
  state: VoterState,
  from: ProcessId,
  message: MessageOf<'heartbeat'>,
): void {
  const { view, accepted } = state.memory
  const isOfView = message.epoch === view?.epoch
  if (isOfView && message.leading !== undefined) noteLeader(state, from.node, message.leading)
  // A voter that has accepted a next view supports no member any more. So the promises that it reports with its
  // acceptance are the last ones of this epoch.
  const mayBeReplaced = accepted !== undefined
  if (!isVoter(state) || mayBeReplaced) return
  const support = promiseSupport(state, from, message)
  if (support === undefined) return
  // After a restart this voter waits for as long as the longest promise in the view on its disk. So a
  // longer promise must wait until the new view is on the disk.
  const onDisk = state.out.onDisk?.view
  const isOnDisk = onDisk !== undefined && longestPromiseMs(onDisk) >= state.timing.promiseMs
  if (isOnDisk) send(state, from.node, support)
  else sendWhenStored(state, from.node, support)
}
