import type { NodeName } from '@holdfast/primitives'
import type { MembershipMessage, MessageOf } from '../model/messages.ts'
import { noteActive } from './active-epoch.ts'
import { learnWithActive } from './installation.ts'
import { epochOf, passesRateLimit, type State, send } from './state.ts'

/** When two nodes have different epochs, gets the newer view to the one that lags. */
export function catchUp(state: State, from: NodeName, message: MembershipMessage): void {
  const epoch = epochOf(state)
  if (from === state.self.node) return
  if (message.epoch < epoch) {
    sendView(state, from)
    return
  }
  const bringsView = message.kind === 'view' || message.kind === 'commit'
  if (message.epoch > epoch && !bringsView && passesRateLimit(state, `behind ${from}`)) {
    send(state, from, { kind: 'behind' })
  }
}

export function sendView(state: State, to: NodeName): void {
  const { view } = state.memory
  if (view === undefined || !passesRateLimit(state, `view ${view.epoch} ${to}`)) return
  send(state, to, { kind: 'view', view, active: state.activeEpoch })
}

export function onView(state: State, message: MessageOf<'view'>): void {
  learnWithActive(state, message.view, message.active)
}

export function onActivate(state: State, message: MessageOf<'activate'>): void {
  if (message.active <= message.epoch) noteActive(state, message.active)
}
