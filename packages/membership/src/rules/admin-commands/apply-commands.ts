import { isQuorum } from '../../model/quorum.ts'
import type { View } from '../../model/view.ts'
import type { State } from '../state.ts'
import { parseCommand } from './parse-command.ts'

/**
 * Applies all admin commands that reached the leader to the planned view, and adds each to `reasons`.
 *
 * After a removal, the voters are chosen again for the same view. Otherwise removing one of three would
 * briefly leave two, and if one of those then lost its disk, the other would have no quorum.
 */
export function applyCommands(state: State, base: View, planned: View, reasons: string[]): View {
  const texts = new Set([...state.pending.orders.values()].flat())
  let view = planned
  for (const text of texts) {
    const next = applyCommand(state, view, text)
    if (next === undefined) continue
    reasons.push(`ordered: ${text}`)
    view = next
  }
  if (view.voters === planned.voters) return view
  const voters = state.agreement.votersAfter(state, { ...base, voters: view.voters }, true)
  return { ...view, voters }
}

/**
 * The view after one command. `undefined` when it changes nothing now, or when the reachable voters would not
 * be a quorum.
 */
function applyCommand(state: State, view: View, text: string): View | undefined {
  const command = parseCommand(text)
  if (typeof command === 'string' || command.isDone(view)) return undefined
  if (command.errorOf(view) !== undefined) return undefined
  const next = command.execute(view)
  if (next === view) return undefined
  if (view.voters.length === 0) return next
  const heard = next.voters.map(({ node }) => node).filter((node) => !state.voters.isSuspect(node))
  return isQuorum(next, heard) ? next : undefined
}
