/**
 * The voters' part in heartbeats: the leader announces its ballot, and voters reply with lease grants
 * (`support`).
 *
 * Invariant: a voter grants no lease between accepting the next view and learning a decided one. Otherwise a
 * member that is being evicted could renew after the voters had reported their grants, and still hold a lease
 * when the new view becomes active.
 */
import type { NodeName } from '@holdfast/primitives'
import type { MessageOf } from '../model/messages.ts'
import { BOOTSTRAP_NODE_ID, type ProcessId, type View } from '../model/view.ts'
import { longestLeaseMs } from '../rules/agreed-timing.ts'
import type { HeartbeatPart } from '../rules/agreement.ts'
import { grantLease } from '../rules/heartbeat.ts'
import { isVoter, send } from '../rules/state.ts'
import { noteLeader } from './leader-contact.ts'
import { openPoll } from './voter-poll.ts'
import { sendWhenStored, type VoterState } from './voter-state.ts'
export function heartbeatPart(state: VoterState, view: View): HeartbeatPart {
  const { current } = state.role
  if (current.kind !== 'leader') return { fields: {}, alsoTo: [] }
  const fields = { leading: current.ballot }
  const alsoTo = potentialBootstrappers(state, view)
  const poll = openPoll(state)
  if (poll === undefined) return { fields, alsoTo }
  // A witness that asks to join is not in the view yet.
  const nextVoters = poll.next.voters.map(({ node }) => node)
  return { fields: { ...fields, poll: poll.nonce }, alsoTo: [...alsoTo, ...nextVoters] }
}

/**
 * The nodes that could bootstrap another cluster of this name: this one's bootstrap node, and the configured
 * seeds. The leader sends them heartbeats while they are absent, so that they join this cluster if they
 * return without their disks.
 */
function potentialBootstrappers({ options }: VoterState, { names }: View): readonly NodeName[] {
  const bootstrapNodes = names.filter(({ id }) => id === BOOTSTRAP_NODE_ID)
  return [...bootstrapNodes, ...options.seeds].map(({ node }) => node)
}

export function answerHeartbeat(
  state: VoterState,
  from: ProcessId,
  message: MessageOf<'heartbeat'>,
): void {
  const { view, accepted } = state.memory
  const isOfView = message.epoch === view?.epoch
  if (isOfView && message.leading !== undefined) noteLeader(state, from.node, message.leading)
  // The grants that a voter reports with its acceptance must be its last ones in this epoch.
  const mayBeReplaced = accepted !== undefined
  if (!isVoter(state) || mayBeReplaced) return
  const support = grantLease(state, from, message)
  if (support === undefined) return
  // After a restart this voter assumes grants of the longest lease duration in its persisted view. So a
  // longer grant must wait until the new view is persisted.
  const onDisk = state.out.onDisk?.view
  const isOnDisk = onDisk !== undefined && longestLeaseMs(onDisk) >= state.timing.promiseMs
  if (isOnDisk) send(state, from.node, support)
  else sendWhenStored(state, from.node, support)
}
