/**
 * Forwards admin commands from the node that received them to the leader.
 *
 * The node resends each command until a view satisfies or forbids it. The leader keeps none beyond a view, so
 * a leader change loses none.
 */
import { ADMIN_COMMANDS_MAX } from '../../model/limits.ts'
import type { MessageOf } from '../../model/messages.ts'
import { isMember, type ProcessId, type View } from '../../model/view.ts'
import { epochOf, isSelfMember, type State, send } from '../state.ts'
import { parseCommand } from './parse-command.ts'

export function onAdminCommand(state: State, number: number, text: string): void {
  const { view } = state.memory
  const fault = commandError(state, text)
  if (fault !== undefined || view === undefined) {
    state.out.emit({ kind: 'ordered', number, ...(fault === undefined ? {} : { fault }) })
    return
  }
  state.life.orders.set(number, text)
  answerCommands(state, view)
  forwardCommands(state)
}

/** Why this node refuses to forward a command; `undefined` if it accepts it. */
function commandError(state: State, text: string): string | undefined {
  const command = parseCommand(text)
  if (typeof command === 'string') return command
  if (command.isAboutVoters && state.options.store !== undefined) {
    return 'this cluster agrees through a store: it has no voters, and forgets a dead node by itself'
  }
  if (!isSelfMember(state)) return 'this node is no member of the cluster now: ask another one'
  if (!state.condition.isQuorate) {
    return 'this node hears no quorum, and the cluster changes nothing without one'
  }
  const isFull = state.life.orders.size >= ADMIN_COMMANDS_MAX
  if (isFull) return `${ADMIN_COMMANDS_MAX} orders already wait at this node`
  return state.memory.view && command.usageErrorIn?.(state.memory.view)
}

/** Answers the commands that the view satisfies or forbids. */
export function answerCommands(state: State, view: View): void {
  for (const [number, text] of state.life.orders) {
    const command = parseCommand(text)
    if (typeof command === 'string') continue
    const isDone = command.isDone(view)
    const fault = isDone ? undefined : command.errorOf(view)
    if (!isDone && fault === undefined) continue
    state.life.orders.delete(number)
    state.out.emit({ kind: 'ordered', number, ...(fault === undefined ? {} : { fault }) })
  }
}

export function forwardCommands(state: State): void {
  const { leader } = state
  const ownCommands = state.life.orders
  if (ownCommands.size === 0 || leader === undefined) return
  send(state, leader.node, { kind: 'orders', orders: [...ownCommands.values()] })
}

/**
 * Keeps the commands for the next view only. They are tied to the sender's epoch, so a delayed duplicate is
 * not executed again.
 */
export function onForwardedCommands(
  state: State,
  from: ProcessId,
  message: MessageOf<'orders'>,
): void {
  const { view } = state.memory
  if (view === undefined || message.epoch !== epochOf(state) || !isMember(view, from)) return
  state.pending.orders.set(from.node, message.orders)
}
