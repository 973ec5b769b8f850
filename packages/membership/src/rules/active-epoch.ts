import type { Epoch } from '@holdfast/primitives'
import { epochOf, isSelfMember, isWitness, type State } from './state.ts'

/**
 * Records that an epoch is active. An active view stays active, so any process may relay this, and duplicate
 * or late reports change nothing.
 */
export function noteActive(state: State, epoch: Epoch): void {
  if (epoch <= state.activeEpoch) return
  state.activeEpoch = epoch
  state.peers.activatedAt = state.now
  // The newest view waits for nothing any more, whichever process activated it.
  if (epoch >= epochOf(state)) state.waits.activation = undefined
  if (epoch === epochOf(state)) reportActivated(state)
}

/** Reports the activation to the caller, and sends heartbeats at once to renew the lease in the new epoch. */
export function reportActivated(state: State): void {
  if (!isSelfMember(state) && !isWitness(state)) return
  state.out.emit({ kind: 'activated', epoch: epochOf(state) })
  state.timers.set('heartbeat', state.now)
}
