import type { NodeId } from '@holdfast/primitives'
import { type Held, type Session, textOf, type World } from './world.ts'

/** A program that has a lock in its main session, and a second session for the backup. */
export interface Play {
  readonly world: World
  readonly main: Session
  readonly lock: Held
  readonly second: Session
}

export const TICKET = 'a ticket that nobody can guess'

/** Opens a session that another one can continue with the ticket. */
export function ticketed(world: World, node: NodeId, ticket: string = TICKET): Session {
  const session = world.session(node)
  world.cluster.give(session.process, { kind: 'session-ticket', session: session.number, ticket })
  return session
}

/** The answer to a new reader of the name `a` on that node. */
export function read(world: World, node: NodeId): unknown {
  const reader = world.request(world.session(node), 'a', 'PR', { useValue: true })
  world.settle()
  const { outcome, value } = reader.completions[0] ?? {}
  return { outcome, valid: value?.valid, text: textOf(value?.bytes) }
}
