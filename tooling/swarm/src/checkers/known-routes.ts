/**
 * A client session has one attachment (route) for each node that it has used, and a node sees each route as a
 * session of its own. This file infers from the calls that reach the nodes which of these belong to one
 * client session.
 */
import type { SessionEvent } from '@holdfast/session'
import { offerIn } from '@holdfast/session/internal'
import { DefaultMap } from '../base/default-map.ts'
import type { CallFact } from '../base/facts.ts'

export interface KnownRoute {
  readonly secret: string
  readonly number: number
  /** True once a `confirm` has announced a list of locks to reclaim (ledger). */
  hasLedger: boolean
}

/** True for an event that shows that a route's replay has taken effect. */
export function isEffect({ kind }: SessionEvent): boolean {
  return kind === 'resumed' || kind === 'completion' || kind === 'queued'
}

export class KnownRoutes {
  /** Session ids are unique within a world. */
  readonly #bySession = new Map<number, KnownRoute>()
  /** A link has the number of its home's route, and is replaced with it. */
  readonly #links = new Map<number, Pick<KnownRoute, 'secret' | 'number'>>()
  readonly #confirmed = new DefaultMap<string, { highest: number }>(() => ({ highest: 1 }))

  onCall({ session, call }: CallFact): void {
    const secret = call.kind === 'ticket' ? offerIn(call.ticket)?.secret : undefined
    if (secret !== undefined) this.#bySession.set(session, { secret, number: 1, hasLedger: false })
    if (call.kind === 'link') this.#links.set(session, { secret: call.secret, number: call.route })
    if (call.kind === 'attach')
      this.#bySession.set(session, { secret: call.secret, number: call.route, hasLedger: false })
    const route = this.#bySession.get(session)
    if (call.kind !== 'confirm' || route === undefined) return
    route.hasLedger = call.entries !== undefined
    const confirmed = this.#confirmed.of(route.secret)
    confirmed.highest = Math.max(confirmed.highest, route.number)
  }

  /** `undefined` for a link. */
  get(session: number): KnownRoute | undefined {
    return this.#bySession.get(session)
  }

  /** The route to which this session belongs, as its home or as one of its links. */
  partOf(session: number): Pick<KnownRoute, 'secret' | 'number'> | undefined {
    return this.#bySession.get(session) ?? this.#links.get(session)
  }

  /** True when some node has received the `confirm` of a later route. */
  isReplaced(session: number): boolean {
    const route = this.partOf(session)
    return route !== undefined && route.number < this.#confirmed.of(route.secret).highest
  }
}
