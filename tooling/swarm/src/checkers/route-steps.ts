import type { Incarnation } from '@holdfast/primitives'
import { DefaultMap } from '../base/default-map.ts'
import type { AuthorityFact, EventFact, Process } from '../base/facts.ts'
import { type Checker, Violation } from './checker.ts'
import { isEffect, KnownRoutes } from './known-routes.ts'

const NAME = 'route-steps'

type Authorities = ReadonlyMap<Incarnation, AuthorityFact>

/**
 * No node takes a step of a session failover too early. A route is the session's attachment to one node.
 *
 * - Every node that may free locks has the node of a new route or link in its view. Otherwise its rounds would miss it.
 * - A home ends a route as `continued` only after the `confirm` of a later one. `link-steps.ts` has the end of a link.
 * - No later route of a revoked session serves while a node that revoked it, as its home or at a link, is a member.
 */
export function createRouteSteps(): Checker {
  const routes = new KnownRoutes()
  const authorities = new Map<Incarnation, AuthorityFact>()
  /** Keyed by session secret. */
  const revokers = new DefaultMap<string, Process[]>(() => [])
  /** The routes that were confirmed after the revocation of their session. */
  const banned = new Map<number, readonly Process[]>()
  /** A link gets no `attached`. Its first pong shows that its node has taken it. */
  const newLinks = new Set<number>()

  const isTaken = ({ at, process, session, event }: EventFact): boolean => {
    const own = authorities.get(process.incarnation)
    if (own === undefined) return false
    if (event.kind === 'pong') return newLinks.delete(session) && own.mayContinueUntil > at
    return event.kind === 'attached' && routes.get(session)?.number !== 1
  }
  const assertNotBanned = ({ process, session }: EventFact): void => {
    const own = authorities.get(process.incarnation)
    const revoker = banned.get(session)?.find((one) => hasMember(own, one))
    banned.delete(session)
    if (revoker === undefined) return
    throw new Violation(NAME, `${process.node} serves a session that ${revoker.node} has revoked`)
  }
  return {
    name: NAME,
    onPower: (fact) => void authorities.set(fact.process.incarnation, fact),
    onEnd: ({ process }) => void authorities.delete(process.incarnation),
    onCall(fact) {
      routes.onCall(fact)
      if (fact.call.kind === 'link') newLinks.add(fact.session)
      const route = fact.call.kind === 'confirm' ? routes.get(fact.session) : undefined
      if (route?.hasLedger === true) banned.set(fact.session, [...revokers.of(route.secret)])
    },
    onEvent(fact) {
      const { process, session, event } = fact
      const part = routes.partOf(session)
      if (part === undefined) return
      if (isTaken(fact)) assertKnownToAll(fact, authorities)
      if (isEffect(event)) assertNotBanned(fact)
      if (event.kind !== 'closed') return
      if (event.reason === 'revoked') revokers.of(part.secret).push(process)
      if (event.reason === 'continued') assertReplaced(fact, routes)
    },
  }
}

function assertKnownToAll({ at, process }: EventFact, authorities: Authorities): void {
  for (const authority of authorities.values()) {
    if (authority.mayTakeOverUntil <= at || hasMember(authority, process)) continue
    const other = authority.process.node
    throw new Violation(NAME, `${process.node} took a session, and ${other} acts without it`)
  }
}

function assertReplaced({ process, session }: EventFact, routes: KnownRoutes): void {
  if (routes.get(session) === undefined || routes.isReplaced(session)) return
  throw new Violation(NAME, `${process.node} ended session ${session}, which has not failed over`)
}

function hasMember(authority: AuthorityFact | undefined, { incarnation }: Process): boolean {
  return authority?.members.some((member) => member.incarnation === incarnation) === true
}
