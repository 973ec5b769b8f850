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
const PROTOCOLS: Protocols = { oldest: 2, newest: 3 }

/**
 * This version adds only the session timeout, which an older member would not wait for. It is the exception: a
 * view names it only while a lease may rest on a timeout, so that a cluster without one can roll back.
 */
export const SESSION_TIMEOUT_PROTOCOL = 3

/**
 * The intermediate release for a rolling upgrade: it speaks the oldest of these versions and the one before.
 */
const BRIDGE = 'the bridge release (see versions.md)'

export function protocolsOf(state: State): Protocols {
  return state.options.protocols ?? PROTOCOLS
}

export function hasSessionTimeout({ timing, former }: Pick<View, 'timing' | 'former'>): boolean {
  return Boolean(timing.sessionTimeoutMs || former?.sessionTimeoutMs)
}

/** True while a member runs a release that keeps the attachment's items in the record, and knows no table. */
export function hasMemberBeforeTables({ members }: View): boolean {
  return members.some(({ speaks }) => speaks < 3)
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
  if (view.members.length === 0 || absentVoters(view).length > 0) return view.protocol
  return Math.max(view.protocol, Math.min(...view.members.map(({ speaks }) => speaks)))
}

/**
 * The view with the version that its members should use. Adds a change to the reasons. This also reverts the
 * rise that a leader of 0.3.0 writes when it leaves only newer members behind.
 */
export function inSharedProtocol(view: View, reasons: string[]): View {
  const protocol = protocolFor(view, sharedProtocol(view))
  if (protocol === view.protocol) return view
  reasons.push(`protocol ${protocol}`)
  return { ...view, protocol }
}

/** Why the cluster cannot adopt a session timeout in this view; `undefined` if it can. */
export function sessionTimeoutRefusal(view: View): string | undefined {
  const old = view.members.find(({ speaks }) => speaks < SESSION_TIMEOUT_PROTOCOL)
  if (old !== undefined)
    return `${old.node} runs a release without sessionTimeoutMs: upgrade it first`
  if (sharedProtocol(view) >= SESSION_TIMEOUT_PROTOCOL) return undefined
  const [absent = 'every node'] = absentVoters(view)
  return `${absent} is down, and may not know sessionTimeoutMs: start or remove it first`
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
