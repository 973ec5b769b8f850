/**
 * Brings an order from the node that an operator asked to the view that carries it out.
 *
 * The node repeats its orders to the leader until a view fulfils them, or does not allow them any more. The
 * leader keeps no order beyond a view, so a change of leader loses none.
 */
import { ORDERS_MAX } from '../../model/limits.ts'
import type { MessageOf } from '../../model/messages.ts'
import { isMember, type ProcessId, type View } from '../../model/view.ts'
import { epochOf, isSelfMember, type State, send } from '../state.ts'
import { readOrder } from './read-order.ts'

export function onOrder(state: State, number: number, text: string): void {
  const { view } = state.memory
  const fault = orderFault(state, text)
  if (fault !== undefined || view === undefined) {
    state.out.emit({ kind: 'ordered', number, ...(fault === undefined ? {} : { fault }) })
    return
  }
  state.life.orders.set(number, text)
  answerOrders(state, view)
  sendOrders(state)
}

/** The reason why this node does not pass an order on; `undefined` when it does. */
function orderFault(state: State, text: string): string | undefined {
  const order = readOrder(text)
  if (typeof order === 'string') return order
  if (order.isAboutVoters && state.options.store !== undefined) {
    return 'this cluster agrees through a store: it has no voters, and forgets a dead node by itself'
  }
  if (!isSelfMember(state)) return 'this node is no member of the cluster now: ask another one'
  if (!state.condition.isQuorate) {
    return 'this node hears no quorum, and the cluster changes nothing without one'
  }
  const isFull = state.life.orders.size >= ORDERS_MAX
  if (isFull) return `${ORDERS_MAX} orders already wait at this node`
  return state.memory.view && order.mistakeIn?.(state.memory.view)
}

/** Answers the orders that the view fulfils, and those that it does not allow. */
export function answerOrders(state: State, view: View): void {
  for (const [number, text] of state.life.orders) {
    const order = readOrder(text)
    if (typeof order === 'string') continue
    const isDone = order.isDone(view)
    const fault = isDone ? undefined : order.faultOf(view)
    if (!isDone && fault === undefined) continue
    state.life.orders.delete(number)
    state.out.emit({ kind: 'ordered', number, ...(fault === undefined ? {} : { fault }) })
  }
}

export function sendOrders(state: State): void {
  const { leader } = state
  const ownOrders = state.life.orders
  if (ownOrders.size === 0 || leader === undefined) return
  send(state, leader.node, { kind: 'orders', orders: [...ownOrders.values()] })
}

/**
 * Keeps the orders for the next view only. An order counts for the sender's view, so a late copy is not
 * carried out again.
 */
export function onOrders(state: State, from: ProcessId, message: MessageOf<'orders'>): void {
  const { view } = state.memory
  if (view === undefined || message.epoch !== epochOf(state) || !isMember(view, from)) return
  state.pending.orders.set(from.node, message.orders)
}
