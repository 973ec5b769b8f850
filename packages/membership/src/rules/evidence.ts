import type { NodeName } from '@holdfast/primitives'
import { isQuorum } from '../model/quorum.ts'
import { isSameProcess, type View, type ViewMember } from '../model/view.ts'
import { lateMembers } from './activation.ts'
import { isTooOld } from './protocol.ts'
import { electorateOf, passesRateLimit, type State } from './state.ts'
import { type BadLink, minimumVertexCover } from './vertex-cover.ts'

/**
 * The members that the leader should evict, each with the reason, based on its own failure detector and the
 * others' reports. A wrong conclusion costs an eviction, never safety.
 */
export function membersToEvict(state: State, view: View): ReadonlyMap<NodeName, string> {
  const evict = new Map<NodeName, string>()
  for (const one of view.members) if (isTooOld(state, one)) evict.set(one.node, 'too old')
  if (state.now < Math.max(state.evidence.judgeFrom, state.evidence.evictFrom)) return evict
  for (const { node } of lateMembers(state)) evict.set(node, 'did not install the view in time')
  for (const { node } of view.members) {
    if (isDead(state, view, node)) evict.set(node, 'silent')
  }
  for (const node of partialPartition(state, view, evict)) {
    evict.set(node, 'cannot talk to all other members')
  }
  return evict
}

/** True when the leader suspects the node, and no reachable member reports otherwise. */
function isDead(state: State, view: View, node: NodeName): boolean {
  if (!state.members.isSuspect(node)) return false
  const others = view.members.filter((member) => isHeard(state, member))
  return others.every(
    (member) => state.evidence.reports.get(member.node)?.suspects.includes(node) ?? true,
  )
}

function isHeard(state: State, member: ViewMember): boolean {
  return !isSameProcess(member, state.self) && !state.members.isSuspect(member.node)
}

/** The fewest members whose eviction leaves no bad link. A link counts when it has been bad for twice `suspectMs`. */
function partialPartition(
  state: State,
  view: View,
  gone: ReadonlyMap<NodeName, string>,
): readonly NodeName[] {
  const links = currentBadLinks(state, view, gone)
  forgetHealed(state, links)
  const persistent = links.filter((link) => isPersistentlyBad(state, link))
  const cover = minimumVertexCover({
    links: persistent,
    worth: (node) => worth(state, view, node),
    isAllowed: (removed) => isQuorum(electorateOf(state), liveVoters(state, removed)),
  })
  for (const link of persistent) {
    if (passesRateLimit(state, `partial ${link}`)) {
      state.out.observe({ kind: 'partial-partition', nodes: link })
    }
  }
  return cover
}

function currentBadLinks(
  state: State,
  view: View,
  gone: ReadonlyMap<NodeName, string>,
): readonly BadLink[] {
  const links = new Map<string, BadLink>()
  const add = (a: NodeName, b: NodeName): void => {
    const link: BadLink = a < b ? [a, b] : [b, a]
    links.set(`${link}`, link)
  }
  const names = view.members.map(({ node }) => node).filter((node) => !gone.has(node))
  for (const a of names) {
    if (state.members.isSuspect(a)) add(state.self.node, a)
    for (const b of state.evidence.reports.get(a)?.suspects ?? []) if (names.includes(b)) add(a, b)
  }
  return [...links.values()]
}

/** Notes since when each reported link has been bad. A link that is not reported any more is forgotten. */
function forgetHealed(state: State, links: readonly BadLink[]): void {
  const bad = new Set(links.map((link) => `${link}`))
  for (const key of [...state.evidence.badLinks.keys()])
    if (!bad.has(key)) state.evidence.badLinks.delete(key)
  for (const link of links) {
    if (!state.evidence.badLinks.has(`${link}`)) state.evidence.badLinks.set(`${link}`, state.now)
  }
}

function isPersistentlyBad(state: State, link: BadLink): boolean {
  const since = state.evidence.badLinks.get(`${link}`) ?? state.now
  return state.now - since >= 2 * state.timing.suspectMs
}

/**
 * The cost of evicting a node: highest for the leader, then voters by their votes, then nodes with a lower
 * id.
 */
function worth(state: State, view: View, node: NodeName): number {
  if (node === state.self.node) return 1_000_000
  const member = view.members.find((candidate) => candidate.node === node)
  const seniority = member === undefined ? 0 : 1 / (1 + member.id)
  return (member?.votes ?? 0) * 10 + seniority
}

/** The reachable voters, excluding `removed`. */
export function liveVoters(state: State, removed: readonly NodeName[]): readonly NodeName[] {
  return electorateOf(state)
    .voters.map(({ node }) => node)
    .filter((node) => !removed.includes(node))
    .filter((node) => state.agreement.hears(state, node))
}

/**
 * True when another member is silent for so long that it may be suspected in a moment. Then the leader
 * waits, to evict both with one view.
 */
export function isAnotherNearlySuspect(
  state: State,
  view: View,
  evict: ReadonlyMap<NodeName, string>,
): boolean {
  return view.members.some((member) => {
    if (evict.has(member.node) || isSameProcess(member, state.self)) return false
    if (state.members.isSuspect(member.node)) return false
    return state.members.silentMs(member.node, state.now) > 1.5 * state.timing.heartbeatMs
  })
}
