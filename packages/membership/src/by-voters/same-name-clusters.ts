import {
  isOutranked,
  isReplaced,
  namesOf,
  sharesNodeName,
  yieldsTo,
} from '../model/cluster-precedence.ts'
import type { MembershipInput } from '../model/inputs.ts'
import type { MessageOf } from '../model/messages.ts'
import { isMember, isPeer, type ProcessId, type View } from '../model/view.ts'
import { sendView } from '../rules/catch-up.ts'
import { end, halt, isWitness } from '../rules/state.ts'
import { newStorageId } from './substitutes.ts'
import { save, type VoterState } from './voter-state.ts'

/**
 * Resolves a split brain between two clusters with the same name. It arises when nodes that lost their disks
 * bootstrap while partitioned from the old cluster, or when nodes first ran as single-node clusters. The
 * nodes exchange their views, and one cluster yields.
 */
export function onSameNameCluster(
  state: VoterState,
  from: ProcessId,
  message: MessageOf<'view'> | MessageOf<'commit'>,
): void {
  const own = state.memory.view
  const other = message.view
  // Only a member or voter of a cluster may send its view.
  if (own === undefined || !isPeer(other, from.node)) return
  // A sender that is not a member of its own view may have loaded it from the data directory of a long-dead
  // cluster.
  const isAlive = isMember(other, from)
  if (yieldsTo(own, other)) {
    if (isAlive || isReplaced(own, other)) moveTo(state, other)
    return
  }
  if (
    isAlive &&
    state.life.joined === undefined &&
    sharesNodeName(own, other) &&
    !isReplaced(other, own)
  ) {
    onOldRecord(state, own, other)
    return
  }
  if (isOutranked(own, other) && !sharesNodeName(own, other) && isExpected(state, own, from)) {
    halt(state, unrelatedClusterMessage(state, own, from))
    return
  }
  if (isOutranked(other, own)) sendView(state, from.node)
}

/**
 * A starting process must not revive its old cluster alongside a running one. Exempt are witnesses, which
 * leave this to members, and nodes that have just switched clusters, whose record is not stale.
 */
function onOldRecord(state: VoterState, own: View, other: View): void {
  if (isWitness(state) || state.memory.formerEra !== undefined) return
  if (state.options.inMemory === true) moveTo(state, other)
  else halt(state, oldRecordMessage(own, other))
}

function oldRecordMessage(own: View, other: View): string {
  const [mine, running] = [own, other].map((view) => [...namesOf(view)].join(', '))
  return (
    `its data folder belongs to a cluster of ${mine}, but another cluster of that name runs on ${running}. ` +
    'If that one was bootstrapped by mistake, stop it, and start this node again. ' +
    'If this node is to join it, start it with an empty data folder'
  )
}

/**
 * True when the other cluster may stop this node although the two clusters have no name in common. That is
 * so when this node's operator named the peer, or when no other node has ever joined this one.
 */
function isExpected(state: VoterState, own: View, { node }: ProcessId): boolean {
  return own.lastId === 1 || state.options.seeds.some((seed) => seed.node === node)
}

function unrelatedClusterMessage(state: VoterState, own: View, { node }: ProcessId): string {
  const members = [...namesOf(own)].sort().join(', ')
  return (
    `${node} belongs to another cluster called ${state.options.cluster}; this node's cluster has ${members}. ` +
    'Both clusters would grant the same locks, so this node stops. To make it part of the other ' +
    'cluster, start it with an empty data folder and `join`. To keep both clusters, rename one'
  )
}

/**
 * Adopts the other cluster's view and stops this incarnation. The next one joins that cluster with only its
 * disk. It must start after the view is persisted, or it would continue in the old cluster.
 *
 * The disk forgets what it has accepted, so it must never vote in its previous cluster again. It gets a new
 * storage id, unless that cluster was replaced: no node returns to such a cluster.
 */
export function moveTo(state: VoterState, view: View): void {
  const { memory, options } = state
  const reason = `its cluster ${memory.view?.clusterId} gave way to ${view.clusterId}, also called ${options.cluster}`
  end(state)
  const previous = memory.view ?? view
  if (!isReplaced(previous, view)) memory.storageId = newStorageId(options)
  memory.formerEra = Math.max(memory.formerEra ?? 0, previous.founded + previous.epoch)
  memory.view = view
  memory.accepted = undefined
  save(state)
  state.life.moving = reason
  finishMove(state)
}

/** Reports the end of this incarnation once the view is persisted, or the disk has failed. */
export function finishMove(state: VoterState, input?: MembershipInput): void {
  if (state.life.moving === undefined) return
  if (input?.kind === 'stored') state.out.stored(input.write, state.now)
  if (state.out.isWriting && input?.kind !== 'store-failed') return
  state.out.emit({ kind: 'evicted', reason: state.life.moving })
  state.life.moving = undefined
}
