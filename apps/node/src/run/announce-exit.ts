/** The last step of a node whose thread ends. That may be the end of its process, or of that thread alone. */
import type { Instant } from '@holdfast/primitives'
import type { SessionDispatcher } from '../gateway/session-dispatcher.ts'
import type { NodeMachine, NodeOutput } from '../machine/index.ts'

interface Parts {
  readonly machine: NodeMachine
  readonly dispatcher: Pick<SessionDispatcher, 'closeEmbedded'>
  readonly register: { hadClients?(): boolean } | undefined
}

/**
 * Stops the machine, and returns its messages to the peers. Other outputs may be of a step that has thrown.
 *
 * Invariant: the peers skip the wait for session leases only if every program has confirmed the end of its session.
 * One in another thread outlives this one, and relies on its locks until its lease expires.
 */
export function announceExit(
  { machine, dispatcher, register }: Parts,
  now: Instant,
): readonly Extract<NodeOutput, { readonly kind: 'send' }>[] {
  const isConfirmed = dispatcher.closeEmbedded()
  machine.handle({ kind: 'exit', hadClients: !isConfirmed || register?.hadClients?.() }, now)
  return machine.drain().filter((output) => output.kind === 'send')
}
