/** Builds and formats a snapshot of the membership as this node sees it, for status displays. */
import type { Epoch, Incarnation, Millis, NodeId, NodeName } from '@holdfast/primitives'
import { votesOf } from '../model/quorum.ts'
import { isSameProcess } from '../model/view.ts'
import { unheard } from './admission.ts'
import type { StoreStatus } from './agreement.ts'
import { awaitsInit, electorateOf, isSelfMember, type State } from './state.ts'

/**
 * This node's membership state. `ended`: this incarnation will never be a member again, and the node must
 * restart.
 */
export type Seat = 'outside' | 'joining' | 'member' | 'leaving' | 'ended'

/** A member of the view, as this node sees it. */
export interface MemberStatus {
  readonly node: NodeName
  readonly id: NodeId
  readonly incarnation: Incarnation
  readonly joined: Epoch
  readonly address: string
  readonly votes: number
  readonly isLeaving: boolean
  readonly isDrained: boolean
  readonly isSelf: boolean
  readonly isSuspect: boolean
  /** The time since its last message; 0 for this node itself. */
  readonly silentMs: Millis
}

/** The members as this process sees them, for command lines and status pages. */
export interface MembershipStatus {
  readonly self: ProcessEndpoint
  readonly seat: Seat
  readonly clusterId: string | undefined
  readonly epoch: Epoch
  readonly activeEpoch: Epoch
  readonly reason: string
  readonly leader: NodeName | undefined
  readonly role: 'follower' | 'pre-candidate' | 'candidate' | 'leader'
  /** The lateness score: 0 when this process runs on time, up to 8 when it often runs late. */
  readonly lateness: number
  /** True while a write to the disk neither succeeds nor fails. */
  readonly isDiskHung: boolean
  /** True while this node only joins, unless it gets the admin command `init`. */
  readonly awaitsInit: boolean
  readonly members: readonly MemberStatus[]
  readonly ghosts: readonly { readonly node: NodeName; readonly incarnation: Incarnation }[]
  /** Members from which this process must receive a message before it is admitted. */
  readonly unheard: readonly NodeName[]
  /** The processes with a join request pending at this one. */
  readonly asking: readonly ProcessEndpoint[]
  /** Present when a store decides the views. */
  readonly store?: StoreStatus
}

/** One incarnation of a node, and its advertised address. */
export interface ProcessEndpoint {
  readonly node: NodeName
  readonly incarnation: Incarnation
  readonly address: string
}

export function statusOf(state: State, now: number): MembershipStatus {
  const { view } = state.memory
  const store = state.agreement.status?.(state, now)
  const voting = electorateOf(state)
  return {
    ...(store && { store }),
    self: { ...state.self, address: state.options.self.address },
    seat: membershipStateOf(state),
    clusterId: view?.clusterId,
    epoch: view?.epoch ?? 0,
    activeEpoch: state.activeEpoch,
    reason: view?.reason ?? 'no view yet',
    leader: state.leader?.node,
    role: state.life.ended ? 'follower' : state.agreement.role(state),
    lateness: state.condition.lateness,
    isDiskHung: state.condition.isDiskHung,
    awaitsInit: awaitsInit(state),
    members: (view?.members ?? []).map((member) => ({
      node: member.node,
      id: member.id,
      incarnation: member.incarnation,
      joined: member.joined,
      address: member.address,
      votes: votesOf(voting, member.node),
      isLeaving: member.leaving,
      isDrained: member.drained === true,
      isSelf: isSameProcess(member, state.self),
      isSuspect: state.members.isSuspect(member.node),
      silentMs: state.members.silentMs(member.node, now),
    })),
    ghosts: view?.ghosts ?? [],
    unheard: unheard(state),
    asking: [...state.pending.joins.values()].map(({ process, address }) => ({
      ...process,
      address,
    })),
  }
}

function membershipStateOf(state: State): Seat {
  if (state.life.ended) return 'ended'
  if (isSelfMember(state)) return state.life.leaving === undefined ? 'member' : 'leaving'
  return state.life.joining === undefined ? 'outside' : 'joining'
}
