/** Builds reports for operators: node status, membership events, and the locks that this node masters. */
import type { LockEngine } from '@holdfast/lock-engine'
import type { Membership, MembershipStatus, View } from '@holdfast/membership'
import {
  type MemberStatus,
  type MembershipFact,
  nameTiming,
  type QuorumReport,
  type StoreStatus,
  type VoterStatus,
} from '@holdfast/membership/internal'
import type { Instant, NodeName } from '@holdfast/primitives'
import { defined } from '@holdfast/primitives/internal'
import type { PendingEntries } from '@holdfast/recovery/internal'
import type {
  Impairment,
  LockReport,
  MemberReport,
  MissingReport,
  NodeStatus,
  StoreReport,
} from '@holdfast/session/internal'
import { nameOf } from '../model/engine-view.ts'
import type { NodeMachineOptions } from '../model/options.ts'
import type { NodeFact } from '../model/outputs.ts'
import { awaitedSessions } from './awaited-sessions.ts'
import type { DialResults } from './dial-results.ts'
import type { Releases } from './releases.ts'
import { troubleOf } from './trouble.ts'
import type { UnreachablePeers } from './unreachable-peers.ts'

/** The parts of the status that come from the node's options. */
export interface Role {
  readonly self: NodeName
  readonly isWitness: boolean
  readonly hasFence: boolean
  storeName(): string
}

export function roleOf(options: NodeMachineOptions): Role {
  const { self, joinAs, fencing } = options.membership
  const storeName = (): string => options.storePlace?.() ?? options.storeName ?? 'the store'
  return { self: self.node, isWitness: joinAs === 'witness', hasFence: fencing === true, storeName }
}

interface StatusSource extends Role {
  readonly membership: Membership
  readonly dialResults: DialResults
  readonly unreachable: UnreachablePeers
  readonly impaired: readonly Impairment[]
  readonly releases: Releases
  readonly pending: PendingEntries
  readonly acting: boolean
  readonly departing: boolean
}

/** How many missing nodes a report names. */
const MISSING_MAX = 64

/** The state of this node and of its cluster, as this node sees it. */
export function nodeStatus(source: StatusSource, now: Instant): NodeStatus {
  const { self, membership, releases, impaired } = source
  const release = releases.own
  const { view } = membership
  const state = stateOf(source, now)
  const status = membership.status(now)
  const quorum = membership.explainQuorum()
  const missing = missingNodes(source, status, quorum)
  const trouble = troubleOf({
    self,
    state,
    quorum,
    membership: status,
    missing,
    storeName: source.storeName(),
    unreachable: source.unreachable.diagnose(membership, now),
  })
  const witnesses = quorum.voters
    .filter(({ isWitness, isHeard }) => isWitness && isHeard)
    .map(({ node, address, votes }) => ({ node, address, votes }))
  const isInactive = status.activeEpoch < status.epoch
  const ghosts = source.hasFence && isInactive ? status.ghosts : []
  const unfenced = [...new Set(ghosts.map(({ node }) => node))]
  const accessDiffers = releases.withOtherAccess(view)
  const timing = view && nameTiming(view.timing)
  return {
    node: self,
    ...defined<Pick<NodeStatus, 'release' | 'timing' | 'leader' | 'awaited'>>({
      awaited: awaitedSessions(source.pending, now),
      release,
      timing,
      leader: status.leader,
    }),
    state,
    epoch: view?.epoch ?? 0,
    // A witness takes nothing over, and only knows what the leader has announced.
    active: source.isWitness ? view !== undefined && !isInactive : membership.mayTakeOver(now),
    members: view === undefined ? [] : status.members.map((one) => memberReport(one, releases)),
    ...(witnesses.length === 0 ? {} : { witnesses }),
    votes: {
      heard: quorum.votesHeard,
      needed: quorum.votesNeeded,
      total: quorum.votesTotal,
      spare: status.store !== undefined || quorum.voters.every(({ isSpare }) => isSpare),
      votersMax: quorum.votersMax,
      ...(quorum.tieBreaker === undefined ? {} : { tieBreaker: quorum.tieBreaker }),
    },
    missing,
    ...(status.store && { store: storeReport(source.storeName(), status.store) }),
    ...(unfenced.length === 0 ? {} : { unfenced }),
    ...(accessDiffers.length === 0 ? {} : { accessDiffers }),
    ...(impaired.length === 0 ? {} : { impaired }),
    ...(trouble === undefined ? {} : { trouble }),
  }
}

function storeReport(
  name: string,
  { writeAgeMs, outageMs, failure, wait }: StoreStatus,
): StoreReport {
  return defined<StoreReport>({
    name,
    writeAgeMs: writeAgeMs && Math.round(writeAgeMs),
    outageMs: Math.round(outageMs),
    failure,
    waitsFor: wait?.nodes,
    waitMs: wait && Math.ceil(wait.remainingMs),
  })
}

function stateOf(
  { membership, acting, departing, isWitness }: StatusSource,
  now: Instant,
): NodeStatus['state'] {
  if (departing) return 'leaving'
  if (membership.view === undefined) return 'joining'
  if (isWitness) return 'witness'
  // A stalled node may not have noticed yet that its lease expired.
  return acting && membership.mayContinue(now) ? 'member' : 'frozen'
}

function memberReport(member: MemberStatus, releases: Releases): MemberReport {
  const { node, id, joined, address, votes, isLeaving, isDrained, isSuspect, silentMs } = member
  const release = releases.of(member)
  const report = { node, id, joined, address, votes, ...(release && { release }) } as const
  if (isSuspect) return { ...report, state: 'suspect', silentMs }
  if (isLeaving) return { ...report, state: 'leaving' }
  return { ...report, state: isDrained ? 'drained' : 'member' }
}

/** The unreachable voters. A joining node also lists other nodes that it must hear from first. */
function missingNodes(
  { self, dialResults }: StatusSource,
  { seat, unheard, members }: MembershipStatus,
  { voters }: QuorumReport,
): readonly MissingReport[] {
  const isJoining = seat === 'joining' || seat === 'outside'
  const isMissing = (node: NodeName): boolean =>
    node !== self && isJoining && (unheard.includes(node) || dialResults.of(node) !== undefined)
  const isShutOut = ({ isMember, isWitness }: VoterStatus): boolean =>
    seat === 'member' && !isMember && !isWitness
  const answerOf = (node: NodeName): string => {
    const voter = voters.find((one) => one.node === node)
    if (voter?.hasOtherDisk) return 'runs with another data folder than the one that has its vote'
    return voter?.isHeard && isShutOut(voter)
      ? 'was heard a moment ago, but is no member; see its log'
      : 'no answer'
  }
  const others = members.filter(({ node }) => !voters.some((voter) => voter.node === node))
  return [
    ...voters.filter((voter) => !voter.isHeard || isShutOut(voter) || isMissing(voter.node)),
    ...others.filter(({ node }) => isMissing(node)),
  ]
    .slice(0, MISSING_MAX)
    .map(({ node, address, votes }) => {
      return { node, address, votes, answer: dialResults.of(node) ?? answerOf(node) }
    })
}

/**
 * Wraps a membership event for reporting. A name conflict also yields `duplicate-name`, with both addresses.
 */
export function reportedFacts(fact: MembershipFact): NodeFact[] {
  const facts: NodeFact[] = [{ kind: 'membership', fact }]
  if (fact.kind !== 'conflict') return facts
  const addresses = new Set(fact.addresses)
  return [...facts, { kind: 'duplicate-name', node: fact.node, addresses: [...addresses] }]
}

export function lockReports(
  source: { readonly self: NodeName; readonly engine: LockEngine; readonly view: View | undefined },
  limit: number,
  now: Instant,
): readonly LockReport[] {
  const { self, engine, view } = source
  return engine.locks(limit).map(({ holder, since, ...lock }) => {
    return { ...lock, node: nameOf(view, holder), master: self, forMs: Math.max(0, now - since) }
  })
}
