import { isQuorum } from '../../model/quorum.ts'
import type { View } from '../../model/view.ts'
import type { State } from '../state.ts'
import { readOrder } from './read-order.ts'

/**
 * The planned view with the changes of all orders that reached the leader. Adds each change to the reasons.
 *
 * After a removal the rest of the voters is chosen anew for the same view. Of three voters, a removal would
 * otherwise leave two for a moment. If one of these loses its disk then, the other one alone is no quorum.
 */
export function orderedView(state: State, base: View, planned: View, reasons: string[]): View {
  const texts = new Set([...state.pending.orders.values()].flat())
  let view = planned
  for (const text of texts) {
    const next = carriedOut(state, view, text)
    if (next === undefined) continue
    reasons.push(`ordered: ${text}`)
    view = next
  }
  if (view.voters === planned.voters) return view
  const voters = state.agreement.votersAfter(state, { ...base, voters: view.voters }, true)
  return { ...view, voters }
}

/**
 * The view after one order. `undefined` when the order changes nothing now, or when the voters that this
 * node hears would not be a quorum.
 */
function carriedOut(state: State, view: View, text: string): View | undefined {
  const order = readOrder(text)
  if (typeof order === 'string' || order.isDone(view)) return undefined
  if (order.faultOf(view) !== undefined) return undefined
  const next = order.carryOut(view)
  if (next === view) return undefined
  if (view.voters.length === 0) return next
  const heard = next.voters.map(({ node }) => node).filter((node) => !state.voters.isSuspect(node))
  return isQuorum(next, heard) ? next : undefined
}
