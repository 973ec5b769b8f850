import type { NodeName } from '@holdfast/primitives'
import { VOTERS_DEFAULT } from '../model/limits.ts'
import { isQuorum, votesOf, votesTotal } from '../model/quorum.ts'
import { byNode, memberOf, type View, type ViewMember, type ViewVoter } from '../model/view.ts'
import { probationMs } from '../rules/back-off.ts'
import { isSelfMember, isVoter } from '../rules/state.ts'
import type { VoterState } from './voter-state.ts'

/**
 * Chooses the voters of the next view, who decide the view after it. Reconfiguration is automatic:
 *
 * - Keep: a reachable voter keeps its vote, so a running cluster seldom changes its voters.
 * - Replace: the vote of an absent or leaving voter passes to a non-voting member.
 * - Grow: members with a disk are promoted up to `votersMax`, oldest first, each after `probationMs`.
 * - Shrink: when a member leaves and nobody can take its vote, the cluster drops votes if the remaining
 *   members then tolerate more crashes. So two of five may leave, then two more. When all leave at once, all
 *   keep their votes.
 * - Stay odd: a vote that only makes the total even is dropped: see `withoutIdleVote`.
 *
 * A crash alone never reduces the number of votes, so after a power failure any majority of the disks can
 * restart the cluster.
 *
 * No choice here affects safety: a quorum of the current voters decides each change, and the view after it
 * needs a quorum of the new ones. A bad choice only costs availability, so the leader must reach a quorum of
 * the voters that it chooses (`voter-poll.ts`).
 *
 * Windows failover clusters ("dynamic quorum") also shrink after crashes, and then need the right disk after
 * a power failure. Consul's autopilot removes a dead server when the rest has a quorum without it. Like an
 * etcd learner, a member votes here only after a view with that member was active.
 */
export function electorate(
  state: VoterState,
  base: View,
  mayChange: boolean,
): readonly ViewVoter[] {
  if (!mayChange) return base.voters
  const next = withoutIdleVote({ ...base, voters: bestVoters(state, base) })
  const live = next.voters.map(({ node }) => node).filter((node) => isLive(state, base, node))
  return isQuorum(next, live) ? [...next.voters].sort(byNode) : base.voters
}

/** The voters and the tie breaker. */
type VotingPart = Pick<View, 'voters' | 'tieBreaker'>

/** A disk that has a vote, or could get one. */
interface Candidate {
  readonly voter: ViewVoter
  readonly hasVote: boolean
  /** True when the node is present and is not leaving. */
  readonly stays: boolean
  /** The candidate with the lower number gets a vote first and loses it last. */
  readonly since: number
}

/** The prefix of the ranked candidates that tolerates the most crashes. */
function bestVoters(state: VoterState, base: View): readonly ViewVoter[] {
  const tolerance = (chosen: readonly ViewVoter[]): number =>
    tolerableCrashes({ ...base, voters: chosen }, staying)
  const candidates = candidatesOf(state, base)
  const voters = candidates.map(({ voter }) => voter)
  const staying = candidates.filter(({ stays }) => stays).map(({ voter }) => voter.node)
  const had = candidates.filter(({ hasVote }) => hasVote).length
  const most = Math.min(base.votersMax ?? VOTERS_DEFAULT, Math.max(staying.length, had))
  let best = voters.slice(0, most)
  if (!base.members.some((member) => isLeaving(state, member))) return best
  for (let length = most - 1; length >= Math.min(most, staying.length); length -= 1) {
    const fewer = voters.slice(0, length)
    if (tolerance(fewer) > tolerance(best)) best = fewer
  }
  return best
}

function candidatesOf(state: VoterState, base: View): readonly Candidate[] {
  const members = candidateMembers(state, base)
  const witnesses = joiningWitnesses(state, base)
  const isListed = ({ node }: ViewVoter): boolean =>
    memberOf(base, node) !== undefined || witnesses.some(({ voter }) => voter.node === node)
  // The other voters are witnesses, or absent nodes that may come back.
  const isAbsent = (node: NodeName): boolean => base.names.some((known) => known.node === node)
  // A node that has left a moment ago is not suspected yet.
  const isBack = (node: NodeName): boolean =>
    isLive(state, base, node) && (!isAbsent(node) || state.pending.joins.has(node))
  const others = base.voters
    .filter((voter) => !isListed(voter))
    .map((voter) => ({ voter, hasVote: true, stays: isBack(voter.node) }))
    .map((candidate) => ({
      ...candidate,
      since: isAbsent(candidate.voter.node) ? Number.POSITIVE_INFINITY : 0,
    }))
  return [...members, ...witnesses, ...others].sort((a, b) => compareCandidates(state, base, a, b))
}

function candidateMembers(state: VoterState, base: View): readonly Candidate[] {
  const isClosing = base.members.every((member) => isLeaving(state, member))
  // A member on probation is better than no voter.
  const areVotersLeaving =
    !isClosing &&
    base.voters.every(({ node }) =>
      base.members.some((member) => member.node === node && isLeaving(state, member)),
    )
  return base.members.flatMap((member) => {
    const { node, storageId, address, joined: since } = member
    const votes = isLeavingForGood(state, member) ? 0 : member.votes
    const hasVote = votesOf(base, node) > 0
    const stays = isClosing || !isLeaving(state, member)
    const isTrusted = areVotersLeaving || hasPassedProbation(state, node)
    const mayVote = hasVote || (stays && isLive(state, base, node) && isTrusted)
    if (storageId === undefined || votes === 0 || !mayVote) return []
    return [{ voter: { node, storageId, votes, address }, hasVote, stays, since }]
  })
}

function joiningWitnesses(state: VoterState, base: View): readonly Candidate[] {
  return [...state.pending.joins.values()].flatMap(
    ({ role, process, storageId, votes, address, since }) => {
      const { node } = process
      const isWitness = role === 'witness' && votes > 0 && memberOf(base, node) === undefined
      const hasVote = votesOf(base, node) > 0
      // The vote stays with a disk that responds. Otherwise two witnesses with the same name would keep
      // taking it from each other.
      const mayVote = hasVote
        ? !isLive(state, base, node)
        : state.now - since >= probationMs(state, node)
      if (storageId === undefined || !isWitness || !mayVote) return []
      return [{ voter: { node, storageId, votes, address }, hasVote, stays: true, since: 0 }]
    },
  )
}

/**
 * The order in which candidates get votes. Those that stay come first. Among them the tie breaker is first,
 * because it has no effect without a vote. Then come the current voters, starting with the leader. Seniority
 * decides the rest.
 */
function compareCandidates(state: VoterState, base: View, a: Candidate, b: Candidate): number {
  const isLeader = ({ voter }: Candidate): boolean => voter.node === state.self.node
  const breaksTies = ({ voter }: Candidate): boolean => voter.node === base.tieBreaker
  return (
    Number(b.stays) - Number(a.stays) ||
    Number(breaksTies(b)) - Number(breaksTies(a)) ||
    Number(b.hasVote) - Number(a.hasVote) ||
    Number(isLeader(b)) - Number(isLeader(a)) ||
    (a.since === b.since ? byNode(a.voter, b.voter) : a.since - b.since)
  )
}

function isLeaving(state: VoterState, { node, incarnation, leaving }: ViewMember): boolean {
  return leaving || state.pending.leaves.get(node)?.incarnation === incarnation
}

function isLeavingForGood(state: VoterState, { node, incarnation }: ViewMember): boolean {
  const leaveRequest = state.pending.leaves.get(node)
  return leaveRequest?.incarnation === incarnation && leaveRequest.permanent
}

/**
 * How many of `names` may crash, the heaviest first, before the quorum is lost. -1 when there is no quorum
 * now.
 */
function tolerableCrashes(voting: VotingPart, names: readonly NodeName[]): number {
  const weight = ({ node, votes }: ViewVoter): number =>
    node === voting.tieBreaker ? votes + 0.5 : votes
  const left = voting.voters.filter(({ node }) => names.includes(node))
  left.sort((a, b) => weight(a) - weight(b))
  let tolerance = -1
  while (
    isQuorum(
      voting,
      left.map(({ node }) => node),
    )
  ) {
    left.pop()
    tolerance += 1
  }
  return tolerance
}

/**
 * Drops a single vote that makes the total even. An even total needs half plus one; without that vote, half
 * of the old total is enough, so every quorum remains one without that voter. Four voters tolerate one crash,
 * and so do three. Two tolerate none, while a sole voter survives the crash of all other members. The demoted
 * member stands by to replace a lost voter. With a tie breaker the halves are not equal, so all voters keep
 * their votes.
 */
function withoutIdleVote(voting: VotingPart): VotingPart {
  const { voters, tieBreaker } = voting
  const hasTieBreaker = voters.some(({ node }) => node === tieBreaker)
  if (hasTieBreaker || votesTotal(voting) % 2 === 1) return voting
  const idle = voters.findLast(({ votes }) => votes === 1)
  return { ...voting, voters: voters.filter((voter) => voter !== idle) }
}

/**
 * True when the node has been a member for long enough to get a vote. Time in which it was silent does not
 * count.
 */
function hasPassedProbation(state: VoterState, node: NodeName): boolean {
  const isSelf = node === state.self.node
  return isSelf || state.members.heardForMs(node) >= probationMs(state, node)
}

/**
 * True when the voter is expected to respond now. A new voter is a reachable member, or has requested to
 * join.
 */
function isLive(state: VoterState, base: View, node: NodeName): boolean {
  if (node === state.self.node) return isVoter(state) || isSelfMember(state)
  if (memberOf(base, node) !== undefined) return !state.members.isSuspect(node)
  return !state.voters.isSuspect(node)
}
