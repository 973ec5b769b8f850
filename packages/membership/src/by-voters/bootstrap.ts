/**
 * Builds a cluster's first view.
 *
 * Invariant: all initial voters must promise and accept it, so no node starts alone just because nobody
 * responded. If a majority were enough, a voter that lost its disk could bootstrap a second cluster with a
 * node that missed the first bootstrap.
 */
import type { NodeName } from '@holdfast/primitives'
import { REPLACED_MAX } from '../model/limits.ts'
import {
  byNode,
  isMember,
  type ProcessId,
  type View,
  type ViewMember,
  type ViewVoter,
} from '../model/view.ts'
import { eraNow } from '../rules/era.ts'
import { dataOf } from '../rules/member-data.ts'
import { newestAccepted } from './paxos/proposer.ts'
import { successorOf } from './substitutes.ts'
import type { Reply, VoterState } from './voter-state.ts'

/**
 * True for the initial voter with the smallest name, which proposes the first view. All initial voters are
 * needed anyway, so a second proposer would gain nothing.
 */
export function isBootstrapProposer(state: VoterState): boolean {
  const names = state.options.genesis.map(({ node }) => node).sort()
  return names[0] === state.self.node
}

/**
 * The first view to propose, once all initial voters have promised. A previously accepted one may already be
 * decided, so it is proposed again if every disk that it lists still exists. If one is lost, no current node
 * can have learned that view, and a new view replaces it.
 */
export function firstView(state: VoterState, promises: readonly Reply[]): View {
  const latest = new Map<NodeName, Reply>()
  for (const reply of promises) latest.set(reply.node, reply)
  const { view } = state.memory
  const before = newestAccepted(promises, ({ clusterId }) => clusterId !== view?.clusterId)
  const isWhole = before?.voters.every(
    ({ node, storageId }) => latest.get(node)?.storageId === storageId,
  )
  if (before !== undefined && isWhole === true) return before
  const fresh =
    view === undefined ? bootstrapView(state, latest) : substitutesView(state, view, latest)
  return before === undefined ? fresh : inPlaceOf(before, fresh)
}

function substitutesView(
  state: VoterState,
  view: View,
  latest: ReadonlyMap<NodeName, Reply>,
): View {
  const voters = view.voters.map((voter) => {
    const { storageId, address } = latest.get(voter.node) ?? voter
    return { ...voter, storageId, address }
  })
  const clusterId = newClusterId(state)
  return successorOf(view, { clusterId, voters, founded: eraNow(state) })
}

/**
 * Makes the members of a lost first view ghosts of the new one, so that the new view waits for their
 * leases.
 */
function inPlaceOf(lost: View, fresh: View): View {
  const epoch = Math.max(fresh.epoch, lost.epoch + 1)
  const founded = Math.max(fresh.founded, lost.founded)
  const members = fresh.members.map((member) => ({ ...member, joined: epoch }))
  const isHere = (ghost: ProcessId): boolean => isMember(fresh, ghost)
  const gone = lost.members.map(({ node, incarnation }) => ({ node, incarnation }))
  const ghosts = [...fresh.ghosts, ...gone.filter((ghost) => !isHere(ghost))]
  const replaces = [lost.clusterId, ...fresh.replaces].slice(0, REPLACED_MAX)
  return { ...fresh, epoch, founded, members, ghosts, replaces }
}

function newClusterId({ random }: VoterState): string {
  return random.hex16() + random.hex16()
}

/** The view of all initial voters, with the properties that each last reported. */
function bootstrapView(state: VoterState, latest: ReadonlyMap<NodeName, Reply>): View {
  const listed = [...state.options.genesis].sort(byNode)
  const members: ViewMember[] = []
  const voters: ViewVoter[] = []
  const names: { readonly node: NodeName; readonly id: number }[] = []
  for (const { node, votes } of listed) {
    const reply = latest.get(node)
    if (reply === undefined) continue
    const { process, storageId, address } = reply
    voters.push({ node, storageId, votes, address })
    if (reply.introduction?.role === 'witness') continue
    const id = names.length + 1
    names.push({ node, id })
    const { incarnation } = process
    const weight = reply.introduction?.weight ?? 1
    const speaks = reply.introduction?.speaks ?? 1
    const member = { node, id, incarnation, joined: 1, address, votes, storageId, weight, speaks }
    members.push({ ...member, ...dataOf(reply.introduction), leaving: false })
  }
  const { tieBreaker, votersMax } = state.options
  const { timing } = state
  return {
    clusterId: newClusterId(state),
    epoch: 1,
    founded: eraNow(state),
    lastActive: 0,
    members,
    voters,
    ...(votersMax === undefined ? {} : { votersMax }),
    ...(tieBreaker === undefined ? {} : { tieBreaker }),
    protocol: Math.min(...members.map(({ speaks }) => speaks)),
    timing,
    ghosts: [],
    names,
    lastId: names.length,
    notes: [],
    replaces: [],
    reason: 'founded',
  }
}
