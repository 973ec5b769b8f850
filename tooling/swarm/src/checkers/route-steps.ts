import type { Incarnation } from '@holdfast/primitives'
import type { AuthorityFact, EventFact, Process } from '../base/facts.ts'
import { type Checker, Violation } from './checker.ts'
import { isEffect, KnownRoutes } from './known-routes.ts'

const NAME = 'route-steps'

/**
 * No node takes a step of a session failover too early. A route is the session's attachment to one node.
 *
 * - Every node that may free locks has the new route's node in its view. Otherwise its poll of all members
 *   would miss that route.
 * - A node ends a route as `continued` only after the `confirm` of a later one.
 * - A revoked session is served nowhere while the node that revoked it is a member.
 */
export function createRouteSteps(): Checker {
  const routes = new KnownRoutes()
  const authorities = new Map<Incarnation, AuthorityFact>()
  /** Keyed by session secret. */
  const revokers = new Map<string, Process>()
  /** The routes that were confirmed after the revocation of their session. */
  const banned = new Map<number, Process>()

  const assertKnownToAll = ({ at, process }: EventFact): void => {
    for (const authority of authorities.values()) {
      if (authority.mayTakeOverUntil <= at || hasMember(authority, process)) continue
      const other = authority.process.node
      throw new Violation(NAME, `${process.node} took a session, and ${other} acts without it`)
    }
  }
  const assertNotBanned = ({ process, session }: EventFact): void => {
    const revoker = banned.get(session)
    banned.delete(session)
    if (revoker === undefined || !hasMember(authorities.get(process.incarnation), revoker)) return
    throw new Violation(NAME, `${process.node} serves a session that ${revoker.node} has revoked`)
  }
  return {
    name: NAME,
    onPower: (fact) => void authorities.set(fact.process.incarnation, fact),
    onEnd: ({ process }) => void authorities.delete(process.incarnation),
    onCall(fact) {
      routes.onCall(fact)
      const route = fact.call.kind === 'confirm' ? routes.get(fact.session) : undefined
      const revoker = route?.hasLedger === true ? revokers.get(route.secret) : undefined
      if (revoker !== undefined) banned.set(fact.session, revoker)
    },
    onEvent(fact) {
      const { process, session, event } = fact
      const route = routes.get(session)
      if (route === undefined) return
      if (event.kind === 'attached' && route.number > 1 && authorities.has(process.incarnation))
        assertKnownToAll(fact)
      if (isEffect(event)) assertNotBanned(fact)
      if (event.kind !== 'closed') return
      if (event.reason === 'revoked') revokers.set(route.secret, process)
      if (event.reason !== 'continued' || routes.isReplaced(session)) return
      throw new Violation(
        NAME,
        `${process.node} ended session ${session}, which has not failed over`,
      )
    },
  }
}

function hasMember(authority: AuthorityFact | undefined, { incarnation }: Process): boolean {
  return authority?.members.some((member) => member.incarnation === incarnation) === true
}
