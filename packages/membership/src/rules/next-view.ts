/** Builds the next view from pending evictions, joins, leaves, admin commands and notes. */
import type { NodeName } from '@holdfast/primitives'
import {
  FORMER_VOTERS_MAX,
  GHOSTS_MAX,
  MEMBERS_MAX,
  NAMES_MAX,
  REASON_LENGTH_MAX,
} from '../model/limits.ts'
import {
  BOOTSTRAP_NODE_ID,
  byNode,
  type Ghost,
  isNewcomer,
  isSameElectorate,
  isSameProcess,
  memberOf,
  type View,
  type ViewMember,
} from '../model/view.ts'
import { applyCommands } from './admin-commands.ts'
import { isStillAsking } from './admission.ts'
import { nextTiming, withConvertedGrace } from './agreed-timing.ts'
import { yieldsToRecovery } from './back-off.ts'
import { foundedAfter } from './era.ts'
import { dataOf, withNewData } from './member-data.ts'
import { bringsNotes, isTimeForNotes, notesAfter } from './notes.ts'
import { hasSessionTimeout, inNextProtocol, isLegacyProtocol } from './protocol.ts'
import type { State } from './state.ts'
import type { PendingJoin } from './state-parts.ts'

/** The members that the next view loses, and why. */
export interface Change {
  /** Members to evict, each with the reason. Their leases may still run, so the view lists them as ghosts. */
  readonly evict: ReadonlyMap<NodeName, string>
  /** Members that sent their final leave message. They no longer act, so no view waits for them. */
  readonly goodbye: ReadonlySet<NodeName>
  /** An additional reason for a view, from the agreement backend. */
  readonly reason?: string | undefined
  /** True when the view must admit no node. */
  readonly defersJoins?: boolean
}

/**
 * The view that a leader would propose now; `undefined` when there is nothing to change.
 *
 * An eviction may follow at once on a view that is not active yet. Joins, planned departures, notes and
 * changes of the voters wait until the view is active, so that they cannot pile up. Joins and notes may
 * come with an eviction, but see `yieldsToRecovery`.
 */
export function nextView(state: State, base: View, change: Change): View | undefined {
  const isActive = state.activeEpoch >= base.epoch
  const hasRemovals = change.evict.size > 0 || change.goodbye.size > 0
  if (!isActive && !hasRemovals) return undefined
  const reasons = change.reason === undefined ? [] : [change.reason]
  const stay = remaining(state, base, change, reasons)
  // Consecutive inactive views share the same value. The lock layer relies on that.
  const lastActive = isActive ? base.epoch : base.lastActive
  const mayChangeVoters = isActive && change.evict.size === 0
  const joins = change.defersJoins === true ? [] : admissible(state, base, stay)
  const plain: View = {
    clusterId: base.clusterId,
    epoch: base.epoch + 1,
    founded: foundedAfter(state, base, stay.length),
    lastActive,
    ...withJoiningNodes(joins, base, stay, reasons),
    ...(base.votersMax === undefined ? {} : { votersMax: base.votersMax }),
    ...(base.tieBreaker === undefined ? {} : { tieBreaker: base.tieBreaker }),
    voters: state.agreement.votersAfter(state, base, mayChangeVoters),
    protocol: base.protocol,
    ...nextTiming(state, base),
    ghosts: ghosts(base, change, isActive),
    notes: notesAfter(state, base, lastActive),
    replaces: base.replaces,
    reason: '',
  }
  const ordered = mayChangeVoters
    ? withConvertedGrace(applyCommands(state, base, plain, reasons), reasons)
    : plain
  const view = withFormerVoters(base, inNextProtocol(state, ordered, mayChangeVoters, reasons))
  addChanges(base, view, reasons)
  if (reasons.length === 0 && bringsNotes(view) && isTimeForNotes(state, base))
    reasons.push('notes')
  if (isActive) addNewcomers(base, reasons)
  if (reasons.length === 0) return undefined
  return { ...view, reason: reasons.join('; ').slice(0, REASON_LENGTH_MAX) }
}

function addChanges(base: View, view: View, reasons: string[]): void {
  if (!isSameElectorate(base, view)) reasons.push('voters changed')
  // Otherwise the next restart would wait for it.
  if (hasSessionTimeout(base) && !hasSessionTimeout(view)) reasons.push('session timeout ended')
  if (base.former?.graceMs && view.former === undefined) reasons.push('grace period ended')
}

function withFormerVoters(base: View, next: View): View {
  const { epoch, voters, tieBreaker, formerVoters = [] } = base
  const isChange = !isLegacyProtocol(base) && !isSameElectorate(base, next)
  const changed = isChange ? [{ epoch, voters, ...(tieBreaker && { tieBreaker }) }] : []
  const all = [...changed, ...formerVoters]
    .slice(0, FORMER_VOTERS_MAX)
    .map((one, at) => (at === FORMER_VOTERS_MAX - 1 ? { epoch: one.epoch, voters: [] } : one))
  return all.length > 0 ? { ...next, formerVoters: all } : next
}

/**
 * Newly joined members are a reason for another view, because only there do they get their share of the work:
 * see `isNewcomer`.
 */
function addNewcomers(base: View, reasons: string[]): void {
  const newcomers = base.members.filter((member) => isNewcomer(base, member))
  if (newcomers.length > 0)
    reasons.push(`${newcomers.map(({ node }) => node).join(', ')} got a share of the work`)
}

/** The members that stay. Those that asked to leave are marked as leaving. */
function remaining(state: State, base: View, change: Change, reasons: string[]): ViewMember[] {
  const stay: ViewMember[] = []
  for (const member of base.members) {
    const { node } = member
    const evicted = change.evict.get(node)
    if (evicted !== undefined) reasons.push(`${node} evicted: ${evicted}`)
    if (change.goodbye.has(node)) reasons.push(`${node} left`)
    if (evicted !== undefined || change.goodbye.has(node)) continue
    const leaveRequest = state.pending.leaves.get(node)
    const wantsToLeave =
      leaveRequest !== undefined && leaveRequest.incarnation === member.incarnation
    if (!wantsToLeave || member.leaving) {
      stay.push(withNewData(state, member, reasons))
      continue
    }
    reasons.push(`${node} is leaving`)
    stay.push({ ...member, leaving: true, votes: leaveRequest.permanent ? 0 : member.votes })
  }
  return stay
}

/** The next view's members, including those admitted now, and the node ids of all names. */
function withJoiningNodes(
  joins: readonly PendingJoin[],
  base: View,
  stay: readonly ViewMember[],
  reasons: string[],
): Pick<View, 'members' | 'names' | 'lastId'> {
  const members = [...stay]
  const names = base.names.map((name) => {
    const bootstrapNode = name.id === BOOTSTRAP_NODE_ID ? memberOf(base, name.node) : undefined
    return bootstrapNode === undefined ? name : { ...name, address: bootstrapNode.address }
  })
  let { lastId } = base
  for (const join of joins) {
    const { node } = join.process
    const known = names.find((name) => name.node === node)?.id ?? memberOf(base, node)?.id
    const id = known ?? lastId + 1
    lastId = Math.max(lastId, id)
    members.push(toMember(join, id, base.epoch + 1))
    if (known === undefined) names.push({ node, id })
    reasons.push(`${node} joined`)
  }
  return { members: members.sort(byNode), names: forgetOldest(names, members), lastId }
}

function admissible(state: State, base: View, stay: readonly ViewMember[]): readonly PendingJoin[] {
  if (yieldsToRecovery(state, base, stay)) return []
  // Every member may become a ghost, so the limit on ghosts must leave room for all members.
  const carried = state.activeEpoch >= base.epoch ? 0 : base.ghosts.length
  const capacity = Math.min(MEMBERS_MAX, GHOSTS_MAX - carried) - stay.length
  return [...state.pending.joins.values()]
    .filter((join) => join.role === 'member' && isStillAsking(state, join))
    .filter((join) => !isRivalOfWitness(state, base, join))
    .filter((join) => !stay.some((member) => member.node === join.process.node))
    .filter((join) => join.unheard.every((node) => !stay.some((member) => member.node === node)))
    .sort((a, b) => byNode(a.process, b.process))
    .slice(0, Math.max(0, capacity))
}

/** True for another disk with the name of a live witness. As a member, its process would take the witness's vote. */
function isRivalOfWitness(state: State, base: View, { process, storageId }: PendingJoin): boolean {
  const hasName = ({ node }: { readonly node: NodeName }): boolean => node === process.node
  // A member that has just left is not suspected yet, and its next incarnation must not have to wait.
  if (hasName(state.self) || base.names.some(hasName)) return false
  const isOtherDisk = base.voters.some((voter) => hasName(voter) && voter.storageId !== storageId)
  return isOtherDisk && !state.voters.isSuspect(process.node)
}

function toMember(join: PendingJoin, id: number, epoch: number): ViewMember {
  const { process, address, votes, weight, speaks, storageId } = join
  return {
    node: process.node,
    id,
    incarnation: process.incarnation,
    joined: epoch,
    address,
    votes,
    ...(storageId === undefined ? {} : { storageId }),
    weight,
    ...dataOf(join),
    speaks,
    leaving: false,
  }
}

/** Forgets departed names beyond the limit, lowest id first, but never the bootstrap node. */
function forgetOldest(names: View['names'], members: readonly ViewMember[]): View['names'] {
  const excess = Math.max(0, names.length - NAMES_MAX)
  const departed = names
    .filter(
      ({ node, id }) => id !== BOOTSTRAP_NODE_ID && !members.some((member) => member.node === node),
    )
    .sort((a, b) => a.id - b.id)
    .slice(0, excess)
  return names.filter((name) => !departed.includes(name)).sort(byNode)
}

/** Each view carries the ghosts of the one before it until a view is known to be active. */
function ghosts(base: View, change: Change, isActive: boolean): readonly Ghost[] {
  const carried = isActive ? [] : base.ghosts
  const made = base.members
    .filter(({ node }) => change.evict.has(node) && !change.goodbye.has(node))
    .map(({ node, incarnation }) => ({ node, incarnation }))
  const fresh = made.filter((ghost) => !carried.some((old) => isSameProcess(old, ghost)))
  return [...carried, ...fresh].sort(byNode)
}
