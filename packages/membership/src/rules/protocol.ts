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
const PROTOCOLS: Protocols = { oldest: 4, newest: 5 }

/** A master of 0.5.0 would take a session's link and its home for rivals, and deny the requests of one of them. */
export function allowsLinks(view: Pick<View, 'protocol'> | undefined): boolean {
  return view !== undefined && view.protocol >= 5
}

/** A member of 0.5.0 expects all reservations in each view, and a voter of that release cannot open a continued log. */
export function sendsOnlyDifferences({ protocol }: Pick<View, 'protocol'>): boolean {
  return protocol >= 5
}

/** True for a stored view from before 0.5.0. Its cluster had no voters' log, backed locks or short outage time. */
export function isLegacyProtocol({ protocol }: Pick<View, 'protocol'>): boolean {
  return protocol < 4
}

export function protocolsOf(state: State): Protocols {
  return state.options.protocols ?? PROTOCOLS
}

export function hasSessionTimeout({ timing, former }: Pick<View, 'timing' | 'former'>): boolean {
  return Boolean(timing.sessionTimeoutMs || former?.sessionTimeoutMs)
}

export function isTooOld(state: State, { speaks }: { readonly speaks: number }): boolean {
  return speaks < protocolsOf(state).oldest
}

/** Stored views may list older members, which are dead. A message shows that one lives. */
export function haltBesideOlder(state: State, from: ProcessId): void {
  const { view } = state.memory
  const member = memberOf(view, from.node)
  if (member?.incarnation === from.incarnation && isTooOld(state, member))
    halt(state, olderPeer(from.node))
}

/** These may come back with an earlier release. */
function absentVoters({ members, voters, names }: View): readonly NodeName[] {
  return voters
    .map(({ node }) => node)
    .filter((node) => names.some((known) => known.node === node))
    .filter((node) => !members.some((member) => member.node === node))
}

function sharedProtocol(view: View): number {
  if (view.members.length === 0 || absentVoters(view).length > 0) return view.protocol
  return Math.max(view.protocol, Math.min(...view.members.map(({ speaks }) => speaks)))
}

/** The view with the version that its members should use. Adds a change to the reasons. */
export function inSharedProtocol(view: View, reasons: string[]): View {
  const protocol = sharedProtocol(view)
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
  const { oldest, newest } = protocolsOf(state)
  const inUse = view.protocol
  if (newest < inUse) {
    halt(
      state,
      `the cluster speaks version ${inUse} of the protocol, and this release only up to ${newest}: ` +
        'install the release that the other nodes run',
    )
  }
  if (!isMember(view, state.self)) return
  // Invariant: all members enforce what this one promises. An older process would not, nor any in an older version.
  const older = view.members.find((member) => isTooOld(state, member))
  if (older !== undefined) halt(state, olderPeer(older.node))
  else if (inUse < oldest) {
    halt(
      state,
      `the cluster speaks version ${inUse} of the protocol, and this release only from ${oldest} on: ` +
        'install the release that the other nodes run, and upgrade or remove each voter that is away',
    )
  }
}
