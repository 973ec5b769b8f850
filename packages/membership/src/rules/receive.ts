/** Validates each peer message, records that its sender is alive, and dispatches it. */

import { olderPeer } from '@holdfast/primitives/internal'
import { MESSAGE_KINDS, parseMessage } from '../model/check-message.ts'
import type { MembershipMessage } from '../model/messages.ts'
import { votesOf } from '../model/quorum.ts'
import { isMember, isVoterOf, type ProcessId } from '../model/view.ts'
import { onForwardedCommands } from './admin-commands.ts'
import { noteHeard, onJoin, onJoinAnswer } from './admission.ts'
import { catchUp, onActivate, onView } from './catch-up.ts'
import { onLeaveRequest } from './departure.ts'
import { onHeartbeat, onSupport } from './heartbeat.ts'
import { judgePeers } from './local-health.ts'
import { onNotes } from './notes.ts'
import { haltBesideOlder, isTooOld } from './protocol.ts'
import { isLeader, learnAddress, passesRateLimit, type State, send } from './state.ts'

/** Handles a message of a peer. A message that is wrong in any way is reported and ignored. */
export function onReceived(state: State, from: ProcessId, value: unknown): void {
  const message = parseMessage(value)
  if (message === undefined) {
    if (isOfUnknownKind(value)) {
      observeOnce(state, from, `messages of kind ${value.kind}, which this release does not know`)
      return
    }
    reject(state, from, 'not a membership message')
    return
  }
  const error = errorOf(state, from, message)
  if (error !== undefined) {
    reject(state, from, error)
    return
  }
  if (isOfSameNameCluster(state, message)) {
    reject(state, from, 'of another cluster with the same name')
    state.agreement.onSameNameCluster(state, from, message)
    return
  }
  haltBesideOlder(state, from)
  if (state.life.ended || refusesOlder(state, from, message)) return
  if (state.agreement.screen?.(state, from, message) === true) return
  learnAddress(state, from.node, message.address)
  noteAlive(state, from, message)
  noteHeard(state, from)
  catchUp(state, from.node, message)
  dispatch(state, from, message)
  if (!state.life.ended) state.agreement.receive(state, from, message)
}

/** Only the leader tells a joining process why it is refused. */
function refusesOlder(state: State, from: ProcessId, message: MembershipMessage): boolean {
  const sender = message.kind === 'promise' ? message.introduction : message
  if (!('speaks' in sender) || !isTooOld(state, sender)) return false
  const reason = olderPeer(from.node)
  reject(state, from, reason)
  if (message.kind !== 'join' || !isLeader(state)) return true
  learnAddress(state, from.node, message.address)
  send(state, from.node, { kind: 'join-answer', outcome: 'refused', reason })
  return true
}

/** True for a message of a newer release that this one does not know. Such messages need no answer. */
function isOfUnknownKind(value: unknown): value is { readonly kind: string } {
  const kind = typeof value === 'object' && value !== null && 'kind' in value && value.kind
  return typeof kind === 'string' && /^[a-z-]{1,32}$/.test(kind) && !MESSAGE_KINDS.has(kind)
}

function observeOnce(state: State, from: ProcessId, reason: string): void {
  const what = `${from.node}/${from.incarnation} ${reason}`
  if (state.peers.told.has(what) || !passesRateLimit(state, what)) return
  state.out.observe({ kind: 'rejected', from: from.node, reason })
}

function reject(state: State, from: ProcessId, reason: string): void {
  if (passesRateLimit(state, `rejected ${from.node}`)) {
    state.out.observe({ kind: 'rejected', from: from.node, reason })
  }
}

function errorOf(state: State, from: ProcessId, message: MembershipMessage): string | undefined {
  if (message.cluster !== state.options.cluster) return 'of another cluster'
  // Ignores earlier incarnations of this node, and other processes that use its name.
  const isOwnName = from.node === state.self.node
  if (isOwnName && from.incarnation !== state.self.incarnation) return 'has the name of this node'
  const isBootstrapped = message.clusterId !== undefined
  if (isBootstrapped !== message.epoch > 0)
    return 'has an epoch without a cluster id, or the reverse'
  const hasStore = state.options.store !== undefined
  if ('view' in message && (message.view.store !== undefined) !== hasStore) {
    return hasStore ? 'of a cluster with voters' : 'of a cluster that agrees through a store'
  }
  // The members of a cluster propose the first view of the cluster that replaces it.
  const isOwnView = !('view' in message) || message.view.clusterId === message.clusterId
  if (isBootstrapped && !isOwnView && message.kind !== 'propose') {
    return 'carries a view of another cluster'
  }
  return undefined
}

function isOfSameNameCluster(state: State, { clusterId }: MembershipMessage): boolean {
  const own = state.agreement.clusterId(state)
  return own !== undefined && clusterId !== undefined && clusterId !== own
}

function noteAlive(state: State, from: ProcessId, message: MembershipMessage): void {
  const { view } = state.memory
  if (view === undefined) return
  const wasSuspect = state.members.isSuspect(from.node) || state.voters.isSuspect(from.node)
  if (isMember(view, from)) state.members.heard(from.node, state.now)
  state.peers.otherDisks.delete(from.node)
  if (isVoterOf(view, from.node, message.storageId)) state.voters.heard(from.node, state.now)
  else if (votesOf(view, from.node) > 0) state.peers.otherDisks.add(from.node)
  if (wasSuspect) judgePeers(state)
}

function dispatch(state: State, from: ProcessId, message: MembershipMessage): void {
  switch (message.kind) {
    case 'heartbeat':
      onHeartbeat(state, from, message)
      break
    case 'support':
      onSupport(state, from, message)
      break
    case 'activate':
      onActivate(state, message)
      break
    case 'view':
      onView(state, message)
      break
    case 'join':
      onJoin(state, from, message)
      break
    case 'join-answer':
      onJoinAnswer(state, from, message)
      break
    case 'leave':
      onLeaveRequest(state, from, message)
      break
    case 'notes':
      onNotes(state, from, message)
      break
    case 'orders':
      onForwardedCommands(state, from, message)
      break
    default:
      // `noteAlive` and `catchUp` have already handled `heard` and `behind`. The rest is for the agreement
      // backend.
      return
  }
}
