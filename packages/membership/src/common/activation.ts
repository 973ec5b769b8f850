import { noteActive } from './active-epoch.ts'
import { waitOutMs } from './agreed-timing.ts'
import type { Ballot } from '../model/ballot.ts'
import { fenceGhosts, harmlessFrom, noteFenced } from './fencing.ts'
import { outstandingFor } from './lease/supporter.ts'
import type { MessageOf } from '../model/messages.ts'
import { peersOf, type Reply, type State, send } from './state.ts'
import type { Activation } from './state-parts.ts'
import { isSameProcess, type ProcessId, processKey, type View } from '../model/view.ts'

/**
 * Starts the leader's wait for the activation of a decided view. In an active view the members may take over the work
 * of departed members. The leader activates a view when two conditions hold:
 *
 * 1. Barrier: every member has installed the view, so no member acts in an older view.
 * 2. Ghosts: no ghost of the view has a lease left. A voter's promise to a ghost has run out on any clock.
 *
 * An external fence adds a condition: see `fencing.ts`.
 */
export function startActivation(
  state: State,
  view: View,
  ballot: Ballot,
  replies: readonly Reply[],
): void {
  if (state.activeEpoch >= view.epoch) return
  const ghostsUntil = new Map<string, number>()
  for (const ghost of view.ghosts) {
    let until = state.waits.electorateChangedUntil
    for (const reply of replies) {
      const remaining = outstandingFor(reply.outstanding, ghost)
      until = Math.max(until, reply.receivedAt + waitOutMs(view, remaining))
    }
    ghostsUntil.set(processKey(ghost), until)
  }
  state.waits.activation = { ballot, since: state.now, installed: new Set(), ghostsUntil }
  fenceGhosts(state, view.ghosts)
}

/** Members that have not installed the view that is on its way to activation. */
function missingMembers(state: State, activation: Activation): readonly ProcessId[] {
  const members = state.memory.view?.members ?? []
  return members.filter((member) => !activation.installed.has(processKey(member)))
}

export function onInstalled(state: State, from: ProcessId, message: MessageOf<'installed'>): void {
  const { activation } = state.waits
  const { view } = state.memory
  if (view === undefined || message.installed !== view.epoch) return
  if (activation === undefined) return
  activation.installed.add(processKey(from))
  tryActivate(state)
}

/**
 * Activates the view when both conditions hold. Otherwise it sets a timer for the end of the last ghost's
 * lease.
 */
export function tryActivate(state: State): void {
  const { activation } = state.waits
  const { view } = state.memory
  if (activation === undefined || view === undefined) return
  const isBarrierComplete = missingMembers(state, activation).length === 0
  if (!isBarrierComplete) return
  const harmless = [...activation.ghostsUntil].map(([key, until]) =>
    harmlessFrom(state, key, until),
  )
  // A cluster that was founded anew may not know all members of the old one. No fence covers those.
  const unknownUntil = view.lastActive === 0 ? state.waits.formerTimingUntil : state.now
  const ghostsOverAt = Math.max(state.now, unknownUntil, ...harmless)
  if (ghostsOverAt > state.now) {
    state.timers.set('ghosts', ghostsOverAt)
    return
  }
  activate(state, view)
}

function activate(state: State, view: View): void {
  state.timers.clear('ghosts')
  for (const node of peersOf(view, state.self.node)) {
    send(state, node, { kind: 'activate', active: view.epoch })
  }
  noteActive(state, view.epoch)
}

export function onFenced(
  state: State,
  input: ProcessId & { readonly withClients?: boolean },
): void {
  noteFenced(state, input, input.withClients === true)
  tryActivate(state)
}

/**
 * Sends the view again to each member that has not confirmed its installation. Returns false when no view
 * is on its way to activation.
 */
export function repeatCommit(state: State): boolean {
  const { activation } = state.waits
  const { view } = state.memory
  if (activation === undefined || view === undefined) return false
  for (const { node } of missingMembers(state, activation)) {
    send(state, node, { kind: 'commit', ballot: activation.ballot, view })
  }
  return true
}

/** Members that have not installed the decided view within `installMs`. */
export function lateMembers(state: State): readonly ProcessId[] {
  const { activation } = state.waits
  if (activation === undefined) return []
  if (state.now - activation.since < state.timing.installMs) return []
  // A leader whose own disk is slow gives up the lead: see `disk-watch.ts`.
  return missingMembers(state, activation).filter((member) => !isSameProcess(member, state.self))
}
