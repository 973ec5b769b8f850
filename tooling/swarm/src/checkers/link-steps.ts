import type { Incarnation } from '@holdfast/primitives'
import type { SessionCall } from '@holdfast/session'
import { DefaultMap } from '../base/default-map.ts'
import type { CallFact, EventFact, ForgottenFact, InstalledFact, Process } from '../base/facts.ts'
import { type Checker, Violation } from './checker.ts'
import { KnownRoutes } from './known-routes.ts'

const NAME = 'link-steps'

/** What the home and the links of one route have in common. */
interface Route {
  /** True once the home has ended its part. */
  isOver: boolean
  /** True once any part has ended, and so may poll. */
  isBroken: boolean
  readonly links: Link[]
}

interface Link {
  readonly session: number
  readonly route: Route
  readonly host: Process
  readonly home: Incarnation
  isRecorded: boolean
  hasHadGrant: boolean
  /** True once its node has read its client's `close`. */
  isGivenUp: boolean
  /** True once its node has installed a view without the home. */
  hasLostHome: boolean
}

/**
 * No step of a link comes too early. A link is a connection to a node other than the home of its route.
 *
 * - It gets no lock call before the home has read a ping that lists it (Z1).
 * - Its node grants it no lease (C6).
 * - Its node ends it as `continued` only when another part of its route has ended, or the home is gone.
 * - Without its client's `close`, its locks are freed only when the home's part of the route is over (Z4).
 */
export function createLinkSteps(): Checker {
  return new LinkSteps()
}

class LinkSteps implements Checker {
  readonly name = NAME
  readonly #known = new KnownRoutes()
  readonly #routes = new DefaultMap<string, Route>(() => ({
    isOver: false,
    isBroken: false,
    links: [],
  }))
  readonly #links = new Map<number, Link>()
  /** The links that have ended in a turn of their node. Only a view of that turn can explain it. */
  readonly #unexplained = new Set<Link>()

  #routeOf(session: number): Route | undefined {
    const part = this.#known.partOf(session)
    return part && this.#routes.of(`${part.secret}/${part.number}`)
  }

  onCall(fact: CallFact): void {
    const { process: host, session, call } = fact
    this.#known.onCall(fact)
    if (call.kind === 'close') this.#onEnded(session)
    if (call.kind === 'ping' && call.links !== undefined)
      for (const link of this.#routeOf(session)?.links ?? [])
        link.isRecorded ||= call.links.includes(link.host.incarnation)
    const link = this.#links.get(session)
    if (link !== undefined) takeCall(link, call)
    if (call.kind !== 'link') return
    const route = this.#routeOf(session) as Route
    const flags = { isRecorded: false, hasHadGrant: false, isGivenUp: false, hasLostHome: false }
    const opened = { session, route, host, home: call.home, ...flags }
    this.#links.set(session, opened)
    route.links.push(opened)
  }

  onEvent({ session, event }: EventFact): void {
    const link = this.#links.get(session)
    if (link !== undefined) {
      if (event.kind === 'pong' && event.authorityMs > 0) fail(link, 'has a lease of its own')
      link.hasHadGrant ||= event.kind === 'completion' && event.outcome === 'granted'
      const isContinued = event.kind === 'closed' && event.reason === 'continued'
      if (isContinued && !link.route.isBroken && !this.#known.isReplaced(session))
        this.#unexplained.add(link)
    }
    if (event.kind === 'closed') this.#onEnded(session)
  }

  #onEnded(session: number): void {
    const route = this.#routeOf(session)
    if (route === undefined) return
    route.isBroken = true
    route.isOver ||= !this.#links.has(session)
  }

  onInstalled({ process, members }: InstalledFact): void {
    for (const link of this.#links.values())
      if (link.host.incarnation === process.incarnation)
        link.hasLostHome ||= members.every(({ incarnation }) => incarnation !== link.home)
  }

  onPower(): void {
    for (const link of this.#unexplained)
      if (!link.hasLostHome) fail(link, 'has ended, although the rest of its route serves')
    this.#unexplained.clear()
  }

  onForgotten({ session }: ForgottenFact): void {
    const link = this.#links.get(session)
    if (link?.hasHadGrant !== true || link.isGivenUp || link.hasLostHome) return
    if (link.route.isOver || this.#known.isReplaced(session)) return
    fail(link, 'is freed, while its home still serves')
  }
}

function takeCall(link: Link, call: SessionCall): void {
  // The end of a connection counts as a `close` with the number 0, and proves nothing.
  link.isGivenUp ||= call.kind === 'close' && call.call !== 0
  if (call.kind === 'request' && !link.isRecorded) fail(link, 'has a request before its record')
}

function fail({ session, host }: Link, what: string): never {
  throw new Violation(NAME, `the link ${host.node}/${session} ${what}`)
}
