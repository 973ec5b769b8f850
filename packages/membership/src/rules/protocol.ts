/**
 * Negotiates the cluster's protocol version for rolling upgrades, and halts a node that does not support it.
 */
import type { NodeName } from '@holdfast/primitives'
import { olderPeer } from '@holdfast/primitives/internal'
import type { Protocols } from '../model/options.ts'
import { isMember, memberOf, type ProcessId, type View } from '../model/view.ts'
import { halt, type State } from './state.ts'

/**
 * The versions of the protocol that this release speaks.
 *
 * A version covers the messages between nodes and their meaning. The view names the version in use: the
 * newest that every member speaks. The version rises by itself once all members are upgraded, and never
 * falls. A witness does not count, so upgrade it before the last member.
 *
 * New fields and new kinds of messages need no new version if older releases may ignore them. A new version
 * is needed where an older release would do harm by ignoring them.
 */
const PROTOCOLS: Protocols = { oldest: 2, newest: 4 }

/** True when no process of 0.4.0 is a member, or can become one. */
export function isUpgraded({ protocol }: Pick<View, 'protocol'>): boolean {
  return protocol >= 4
}

/**
 * This version adds only the session timeout. It is the exception: a view names it only while a lease may rest on a
 * timeout, as a leader of 0.4.0 does.
 */
const SESSION_TIMEOUT_PROTOCOL = 3

/** What 0.4.0 speaks. No process works with a peer that speaks less. */
const SPEAKS_MIN = 3

export function protocolsOf(state: State): Protocols {
  return state.options.protocols ?? PROTOCOLS
}

export function hasSessionTimeout({ timing, former }: Pick<View, 'timing' | 'former'>): boolean {
  return Boolean(timing.sessionTimeoutMs || former?.sessionTimeoutMs)
}

export function isTooOld(state: State, { speaks }: { readonly speaks: number }): boolean {
  const { oldest, newest } = protocolsOf(state)
  return speaks < Math.max(oldest, Math.min(SPEAKS_MIN, newest))
}

export function tooOldReason(node: NodeName): string {
  return olderPeer(node)
}

/** Stored views may list older members, which are dead. A message shows that one lives. */
export function haltBesideOlder(state: State, from: ProcessId): void {
  const { view } = state.memory
  const member = memberOf(view, from.node)
  if (member?.incarnation === from.incarnation && isTooOld(state, member))
    halt(state, tooOldReason(from.node))
}

/** The version of a view whose members all speak `shared`. */
export function protocolFor(view: Pick<View, 'timing' | 'former'>, shared: number): number {
  return shared === SESSION_TIMEOUT_PROTOCOL && !hasSessionTimeout(view) ? shared - 1 : shared
}

/** These may come back with an earlier release. */
function absentVoters({ members, voters, names }: View): readonly NodeName[] {
  return voters
    .map(({ node }) => node)
    .filter((node) => names.some((known) => known.node === node))
    .filter((node) => !members.some((member) => member.node === node))
}

function sharedProtocol(view: View): number {
  if (view.members.length === 0) return view.protocol
  const ofAbsent = absentVoters(view).length > 0 ? [SPEAKS_MIN] : []
  return Math.max(view.protocol, Math.min(...ofAbsent, ...view.members.map(({ speaks }) => speaks)))
}

/** The view with the version that its members should use. Adds a change to the reasons. */
export function inSharedProtocol(view: View, reasons: string[]): View {
  const protocol = protocolFor(view, sharedProtocol(view))
  if (protocol === view.protocol) return view
  reasons.push(`protocol ${protocol}`)
  return { ...view, protocol }
}

/** After a stop of all nodes, the first view already has the version of their release, and so its guarantees. */
export function inNextProtocol(
  state: State,
  view: View,
  isSettled: boolean,
  reasons: string[],
): View {
  const mayRise = isSettled || view.members.every(({ joined }) => joined === view.epoch)
  return inSpokenProtocol(state, mayRise ? inSharedProtocol(view, reasons) : view)
}

/** Lets a fully stopped cluster restart on a release that no longer speaks its protocol version. */
function inSpokenProtocol(state: State, view: View): View {
  const { oldest } = protocolsOf(state)
  const rises = view.protocol < oldest && view.members.every(({ speaks }) => speaks >= oldest)
  return rises ? { ...view, protocol: oldest } : view
}

/**
 * Halts a process that does not speak the version of its cluster, because it would misunderstand the
 * others.
 */
export function compareProtocol(state: State, view: View): void {
  const { newest } = protocolsOf(state)
  const inUse = view.protocol
  if (newest < inUse) {
    halt(
      state,
      `the cluster speaks version ${inUse} of the protocol, and this release only up to ${newest}: ` +
        'install the release that the other nodes run',
    )
  }
  // Invariant: no older process is a member beside this one, because it would not enforce all that this one promises.
  const older = view.members.find((member) => isTooOld(state, member))
  if (older !== undefined && isMember(view, state.self)) halt(state, tooOldReason(older.node))
}
