import type { NodeId } from '@holdfast/primitives'
import type { Session, World } from './world.ts'

export const TICKET = 'a ticket that nobody can guess'

/** Opens a session that another one can continue with the ticket. */
export function ticketed(world: World, node: NodeId, ticket: string = TICKET): Session {
  const session = world.session(node)
  world.cluster.give(session.process, { kind: 'session-ticket', session: session.number, ticket })
  return session
}
