import type { Millis, NodeName } from '@holdfast/primitives'
import { VOTERS_DEFAULT } from '../model/limits.ts'
import { isQuorum, votesTotal } from '../model/quorum.ts'
import { memberOf } from '../model/view.ts'
import { liveVoters } from './evidence.ts'
import { destination, electorateOf, type State } from './state.ts'

/** The quorum status: which voters this node can reach, and how many votes are missing. */
export interface QuorumReport {
  readonly voters: readonly VoterStatus[]
  /**
   * The voter that wins an even split. `undefined` when there is none, or when the chosen node has no vote
   * now.
   */
  readonly tieBreaker: NodeName | undefined
  /** How many voters the cluster chooses at most. */
  readonly votersMax: number
  readonly votesTotal: number
  readonly votesHeard: number
  /** How many votes make a quorum without the tie breaker. */
  readonly votesNeeded: number
  readonly isQuorate: boolean
  /** A human-readable summary in one sentence. */
  readonly sentence: string
}

/** One voter, as seen from this node. */
export interface VoterStatus {
  readonly node: NodeName
  readonly votes: number
  /** The address at which others reach it; its name when no address is known. */
  readonly address: string
  readonly isHeard: boolean
  /** True when the node's last message named another disk than the one that has the vote. */
  readonly hasOtherDisk: boolean
  /** True for a voter that never was a member. */
  readonly isWitness: boolean
  /** How long its last answer to a heartbeat took; 0 when there was none. */
  readonly roundTripMs: Millis
  /** False for a voter that is absent. Its votes still count in the total. */
  readonly isMember: boolean
  /** True when the other voters have a quorum without it. */
  readonly isSpare: boolean
  /** The time since its last message. 0 for this node itself, and before the first view. */
  readonly silentMs: Millis
}

export function explainQuorum(state: State): QuorumReport {
  const electorate = electorateOf(state)
  const live = heardVoters(state)
  const total = votesTotal(electorate)
  const heard = electorate.voters.filter(({ node }) => live.includes(node))
  const votesHeard = heard.reduce((sum, voter) => sum + voter.votes, 0)
  const votesNeeded = electorate.unanimous === true ? total : Math.floor(total / 2) + 1
  const isQuorate = isQuorum(electorate, live)
  const missing = Math.max(0, votesNeeded - votesHeard)
  const verdict = isQuorate ? 'a quorum is heard' : `no quorum: ${missing} more votes are needed`
  const tieBreaker = electorate.voters.find(({ node }) => node === electorate.tieBreaker)?.node
  const tie = tieBreaker === undefined ? '' : `, ties go to ${tieBreaker}`
  return {
    voters: electorate.voters.map(({ node, votes }) => ({
      node,
      votes,
      address: node === state.self.node ? state.options.self.address : addressOf(state, node),
      isHeard: live.includes(node),
      hasOtherDisk: state.peers.otherDisks.has(node),
      isWitness: state.memory.view?.names.every((name) => name.node !== node) ?? false,
      roundTripMs: state.lease.roundTrips.get(node) ?? 0,
      isMember: memberOf(state.memory.view, node) !== undefined,
      isSpare: isQuorum(
        electorate,
        live.filter((name) => name !== node),
      ),
      silentMs: (state.options.store ? state.members : state.voters).silentMs(node, state.now),
    })),
    tieBreaker,
    votersMax: (state.memory.view ?? state.options).votersMax ?? VOTERS_DEFAULT,
    votesTotal: total,
    votesHeard,
    votesNeeded,
    isQuorate,
    sentence: `${votesHeard} of ${total} votes heard, ${votesNeeded} needed${tie}: ${verdict}`,
  }
}

function addressOf(state: State, node: NodeName): string {
  return state.peers.addresses.get(node) ?? destination(state, node).address
}

/**
 * The reachable voters. Before the first view: each node whose address this one has learned since startup.
 */
function heardVoters(state: State): readonly NodeName[] {
  if (state.memory.view !== undefined) return liveVoters(state, [])
  const names = state.options.genesis.map(({ node }) => node)
  return names.filter((node) => node === state.self.node || state.peers.addresses.has(node))
}
