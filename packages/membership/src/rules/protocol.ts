/**
 * Negotiates the cluster's protocol version for rolling upgrades, and halts a node that does not support it.
 */
import type { NodeName } from '@holdfast/primitives'
import type { Protocols } from '../model/options.ts'
import { isMember, type View } from '../model/view.ts'
import { halt, type State } from './state.ts'

/**
 * The versions of the protocol that this release speaks. A master of this release must not meet the backups of
 * version 1.
 *
 * A version covers the messages between nodes and their meaning. The view names the version in use: the
 * newest that every member speaks. The version rises by itself once all members are upgraded, and never
 * falls. A witness does not count, so upgrade it before the last member.
 *
 * New fields and new kinds of messages need no new version if older releases may ignore them. A new version
 * is needed where an older release would do harm by ignoring them.
 */
const PROTOCOLS: Protocols = { oldest: 2, newest: 2 }

/**
 * The intermediate release for a rolling upgrade: it speaks the oldest of these versions and the one before.
 */
const BRIDGE = 'the bridge release (see versions.md)'

export function protocolsOf(state: State): Protocols {
  return state.options.protocols ?? PROTOCOLS
}

/**
 * The view with the newest version that all its members speak. Adds a rise of the version to the reasons.
 */
export function inSharedProtocol(view: View, reasons: string[]): View {
  const { members, voters, names, protocol } = view
  const isThere = (node: NodeName): boolean => members.some((member) => member.node === node)
  // An absent voter may come back with its earlier release.
  const isAbsent = (node: NodeName): boolean =>
    !isThere(node) && names.some((known) => known.node === node)
  if (members.length === 0 || voters.some(({ node }) => isAbsent(node))) return view
  const shared = Math.min(...members.map(({ speaks }) => speaks))
  if (shared <= protocol) return view
  reasons.push(`protocol ${shared}`)
  return { ...view, protocol: shared }
}

/** Lets a fully stopped cluster restart on a release that no longer speaks its protocol version. */
export function inSpokenProtocol(state: State, view: View): View {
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
  // The view may be from before a stop of all nodes. Then its leader is a new process, or the view never becomes active.
  const { node = '', incarnation = '' } = state.leader ?? {}
  if (oldest > inUse && isMember(view, { node, incarnation }) && state.activeEpoch >= view.epoch) {
    halt(
      state,
      `the cluster speaks version ${inUse} of the protocol, and this release only from ${oldest} on: ` +
        `upgrade all nodes to ${BRIDGE} first, or stop them all and start them with this one`,
    )
  }
}
