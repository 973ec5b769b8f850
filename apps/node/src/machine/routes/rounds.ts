/**
 * A *round* asks every member of one view, the asker included, and ends with the last answer. In a new view it begins again,
 * because the session may have gone to a member that the old view lacked.
 */
import type { NodeId } from '@holdfast/primitives'
import type { RouteAsk, RouteMessage } from './route-messages.ts'
import type { Route } from './route-table.ts'

interface Round {
  readonly what: RouteAsk['what']
  readonly route: Route
  readonly onEnd: () => void
  waitsFor: Set<NodeId>
}

export class Rounds {
  readonly #send: (to: NodeId, message: RouteMessage) => void
  readonly #byAsk = new Map<number, Round>()
  #members: readonly NodeId[] = []
  #lastAsk = 0

  constructor(send: (to: NodeId, message: RouteMessage) => void) {
    this.#send = send
  }

  begin(what: RouteAsk['what'], route: Route, onEnd: () => void): void {
    this.#lastAsk += 1
    const round = { what, route, onEnd, waitsFor: new Set<NodeId>() }
    this.#byAsk.set(this.#lastAsk, round)
    this.#ask(this.#lastAsk, round)
  }

  #ask(ask: number, round: Round): void {
    const { what, route } = round
    round.waitsFor = new Set(this.#members)
    for (const to of this.#members)
      this.#send(to, { kind: 'route-ask', ask, what, id: route.id, route: route.number })
  }

  /** The route of this node that has sent this question. */
  routeOf(ask: number): Route | undefined {
    return this.#byAsk.get(ask)?.route
  }

  install(members: readonly NodeId[]): void {
    this.#members = members
    for (const [ask, round] of this.#byAsk) this.#ask(ask, round)
  }

  /** Ends the roll calls of these routes without their answers. */
  endRollCalls(routes: ReadonlySet<Route>): void {
    for (const [ask, { what, route, onEnd }] of routes.size > 0 ? this.#byAsk : []) {
      if (what === 'roll-call' && routes.has(route) && this.#byAsk.delete(ask)) onEnd()
    }
  }

  onAnswer(from: NodeId, ask: number): void {
    const round = this.#byAsk.get(ask)
    if (round?.waitsFor.delete(from) !== true || round.waitsFor.size > 0) return
    this.#byAsk.delete(ask)
    round.onEnd()
  }
}
