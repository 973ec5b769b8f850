/**
 * Activates a decided view. Only in an active view may members take over the work of departed members.
 *
 * Invariant: a view becomes active only when both conditions hold:
 *
 * 1. Barrier: every member has installed it, so no member acts in an older view.
 * 2. Leases: no evicted member (ghost) has a lease left, on any clock.
 *
 * Without 1, a slow member could keep mastering a resource that the view assigns to another. Without 2, a
 * partitioned member that never learned of its eviction could grant a lock that the new master grants too.
 *
 * The agreement backend collects the evidence for both in `waits.activation`. An external fence adds a
 * condition: see `fencing.ts`.
 */

import { isSameProcess, type ProcessId, processKey, type View } from '../model/view.ts'
import { noteActive } from './active-epoch.ts'
import { harmlessFrom, noteFenced } from './fencing.ts'
import { peersOf, type State, send } from './state.ts'
import type { Activation } from './state-parts.ts'

/** Members that have not installed the view that awaits activation. */
export function missingMembers(state: State, activation: Activation): readonly ProcessId[] {
  const members = state.memory.view?.members ?? []
  return members.filter((member) => !activation.installed.has(processKey(member)))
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
  // A re-bootstrapped cluster may not know all members of the old one. No fence covers those.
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

/** Members that have not installed the decided view within `installMs`, unless a handover excuses them. */
export function lateMembers(state: State): readonly ProcessId[] {
  const { activation } = state.waits
  if (activation === undefined) return []
  if (state.now - activation.since < state.timing.installMs) return []
  // A leader whose own disk is slow steps down instead: see `by-voters/disk-watch.ts`.
  return missingMembers(state, activation).filter(
    (member) =>
      !isSameProcess(member, state.self) && !state.evidence.reports.get(member.node)?.isHandingOver,
  )
}
