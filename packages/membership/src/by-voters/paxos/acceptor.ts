/**
 * The Paxos acceptor: handles `prepare`, `propose` and `commit`. One instance decides one view, among the
 * voters of the previous view. `promised` increases across instances; `accepted` belongs to the current one.
 *
 * Invariant: a voter accepts no ballot below `promised`, and persists each promise and acceptance before it
 * replies. If it replied first and crashed, it could forget a view that its vote had decided. A new leader
 * whose quorum overlaps only in that voter would then decide another view for the same epoch.
 */

import { type Ballot, compareBallots } from '../../model/ballot.ts'
import { isReplaced } from '../../model/cluster-precedence.ts'
import type { MessageOf } from '../../model/messages.ts'
import { isVoterOf, type ProcessId, type View } from '../../model/view.ts'
import { withholdsView } from '../../rules/departure.ts'
import { learn } from '../../rules/installation.ts'
import { dataOf } from '../../rules/member-data.ts'
import { protocolsOf } from '../../rules/protocol.ts'
import { epochOf, isSelfMember, isVoter, isWitness, send, weightOf } from '../../rules/state.ts'
import { noteLeader, stepDown } from '../leader-contact.ts'
import { isSubstitute } from '../substitutes.ts'
import {
  hasVotingName,
  isVoterMessage,
  save,
  sendWhenStored,
  type VoterState,
} from '../voter-state.ts'

/** Handles `prepare`, phase 1 of Paxos. */
export function onPrepare(state: VoterState, from: ProcessId, message: MessageOf<'prepare'>): void {
  if (message.epoch !== epochOf(state) || message.ballot.node !== from.node) return
  if (!hasVotingName(state)) return
  if (message.epoch === 0 && message.founding !== state.founding) {
    const reason = 'another list of first voters, tie breaker, votersMax or timing'
    state.out.observe({ kind: 'rejected', from: from.node, reason })
    return
  }
  promise(state, from, message.ballot)
}

/** Promises the ballot, or answers with the higher one that this voter has promised already. */
function promise(state: VoterState, to: ProcessId, ballot: Ballot): void {
  const { memory } = state
  const order = compareBallots(ballot, memory.promised)
  if (order < 0 && memory.promised !== undefined) {
    send(state, to.node, { kind: 'preempted', promised: memory.promised })
    return
  }
  if (order > 0) {
    memory.promised = ballot
    save(state)
    // Gives the process with this ballot time to lead.
    stepDown(state)
  }
  const { accepted } = memory
  sendWhenStored(state, to.node, {
    kind: 'promise',
    ballot,
    ...(accepted === undefined ? {} : { accepted }),
    outstanding: state.supporter.outstanding(state.now),
    introduction: {
      role: isWitness(state) ? 'witness' : 'member',
      votes: state.options.self.votes,
      weight: weightOf(state.options),
      speaks: protocolsOf(state).newest,
      ...dataOf(state.life),
    },
  })
}

export function onPropose(state: VoterState, from: ProcessId, message: MessageOf<'propose'>): void {
  const { memory } = state
  if (message.epoch !== epochOf(state) || message.ballot.node !== from.node) return
  if (!mayFollow(state, message.view)) return
  if (compareBallots(message.ballot, memory.promised) < 0) {
    if (memory.promised !== undefined) {
      send(state, from.node, { kind: 'preempted', promised: memory.promised })
    }
    return
  }
  if (compareBallots(memory.accepted?.ballot, message.ballot) !== 0) {
    memory.promised = message.ballot
    memory.accepted = { ballot: message.ballot, view: message.view }
    save(state)
  }
  noteLeader(state, from.node, message.ballot)
  sendWhenStored(state, from.node, {
    kind: 'accepted',
    ballot: message.ballot,
    outstanding: state.supporter.outstanding(state.now),
  })
}

/**
 * True when this voter may accept `view` as the next one: it has this cluster's next epoch, or is a first
 * view. The voters of a first view must be the configured initial voters, or this cluster's substitutes
 * (`substitutes.ts`).
 */
function mayFollow(state: VoterState, view: View): boolean {
  const { view: present, storageId } = state.memory
  if (present?.clusterId === view.clusterId) {
    return view.epoch === present.epoch + 1 && isVoter(state)
  }
  if (!isVoterOf(view, state.self.node, storageId)) return false
  // An earlier incarnation may have granted leases without leaving a record.
  if (state.now < state.life.startedAt + (state.options.listenMs ?? 0)) return false
  if (present !== undefined) return isReplaced(present, view) && canSubstitute(present, state)
  const listed = state.options.genesis.map(({ node, votes }) => `${node} ${votes}`).sort()
  const proposed = view.voters.map(({ node, votes }) => `${node} ${votes}`).sort()
  return listed.join() === proposed.join()
}

/**
 * The local view may be stale: see `substitutes.ts`. So a node with a disk re-bootstraps only if it is
 * configured as an initial voter, which an operator can avoid. Diskless nodes are exempt, or they could never
 * serve again.
 */
function canSubstitute(present: View, { self, memory, options }: VoterState): boolean {
  const isFirst = options.genesis.some(({ node }) => node === self.node)
  if (options.inMemory !== true && !isFirst) return false
  return present.voters.some(
    (voter) => voter.node === self.node && isSubstitute(present, voter, memory.storageId),
  )
}

/**
 * Installs a decided view. For a voter the message is also a `prepare` of the same leader for the next
 * instance.
 */
export function onCommit(state: VoterState, from: ProcessId, message: MessageOf<'commit'>): void {
  learn(state, message.view)
  if (state.life.ended || message.view.epoch !== epochOf(state)) return
  if (message.ballot.node !== from.node) return
  if (isSelfMember(state) && !withholdsView(state)) {
    sendWhenStored(state, from.node, { kind: 'installed', installed: message.view.epoch })
  }
  // A leader may decide a view in which it has no vote. It still sends the view, but does not lead any
  // more.
  if (!isVoter(state) || !isVoterMessage(state, from.node, message)) return
  noteLeader(state, from.node, message.ballot)
  promise(state, from, message.ballot)
}
