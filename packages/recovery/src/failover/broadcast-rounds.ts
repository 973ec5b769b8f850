/**
 * Broadcast rounds for session failover. A round sends a request to every member, including this node, and
 * completes when all have responded. `route-messages.ts` describes the three kinds: `register`, the failover
 * and the poll. A `flush` only waits for the links, and travels as a `register` without an entry.
 *
 * Invariant: a round needs responses from all members of one view, so a view change restarts it. Only a poll
 * that a higher route's poll has covered ends early (`endPolls`).
 *
 * Suppose n1 polls {n1, n2} before freeing a session's locks, while n3 joins and the session fails over to
 * n3. If the old view's responses sufficed, n1 would free locks that the client is still reclaiming under a
 * lease from n3. A quorum is not enough either: only n3 knows of the attach.
 */

import type { NodeId } from '@holdfast/primitives'
import { iterateBounded } from '@holdfast/primitives/internal'
import {
  FAILOVER,
  POLL,
  type RegistryEntry,
  type RouteAsk,
  type RouteMessage,
} from './route-messages.ts'
import type { Route } from './route-table.ts'

interface Round {
  readonly what: RouteAsk['what'] | 'flush'
  readonly route: Route
  readonly onEnd: () => void
  waitsFor: Set<NodeId>
  /** True for a poll whose requests wait for `resumePolls`. */
  isDeferred?: boolean
}

interface RoundsContext {
  send(to: NodeId, message: RouteMessage): void
  entryOf(route: Route): RegistryEntry | undefined
  mayPoll(): boolean
}

export class BroadcastRounds {
  readonly #node: RoundsContext
  readonly #byAsk = new Map<number, Round>()
  #members: readonly NodeId[] = []
  #lastAsk = 0

  constructor(node: RoundsContext) {
    this.#node = node
  }

  begin(what: Round['what'], route: Route, onEnd: () => void): void {
    this.#lastAsk += 1
    const round = { what, route, onEnd, waitsFor: new Set<NodeId>() }
    this.#byAsk.set(this.#lastAsk, round)
    this.#ask(this.#lastAsk, round)
  }

  #ask(ask: number, round: Round): void {
    const { route } = round
    const what = round.what === 'flush' ? 'register' : round.what
    round.waitsFor = new Set(this.#members)
    // Only this node may know of the route that replaced this one. A member that answered now could accept the
    // client afterwards, under that route's extension (T4).
    round.isDeferred = what === POLL && !this.#node.mayPoll()
    if (round.isDeferred) return
    const hasEntry = round.what === 'register' || round.what === FAILOVER
    const entry = hasEntry ? this.#node.entryOf(route) : undefined
    const request = {
      ask,
      what,
      id: route.id,
      route: route.number,
      ...(entry && { entry }),
    } as const
    for (const to of this.#members) this.#node.send(to, { kind: 'route-ask', ...request })
  }

  /** Returns the steps that send the deferred polls. */
  *resumePolls(): Iterator<void> {
    for (const [ask, round] of iterateBounded(this.#byAsk, this.#byAsk.size))
      yield round.isDeferred ? this.#ask(ask, round) : undefined
  }

  /** The local route that sent this request. */
  routeOf(ask: number): Route | undefined {
    return this.#byAsk.get(ask)?.route
  }

  /** Returns the steps that restart the rounds. No round ends before its step, because only responses of this view count. */
  install(members: readonly NodeId[]): Iterator<void> {
    this.#members = members
    return this.#restartUpTo(this.#lastAsk)
  }

  *#restartUpTo(last: number): Iterator<void> {
    for (const [ask, round] of this.#byAsk) {
      if (ask > last) return
      yield this.#ask(ask, round)
    }
  }

  /** Completes the polls of these routes without waiting for responses. */
  endPolls(routes: ReadonlySet<Route>): void {
    for (const [ask, { what, route, onEnd }] of routes.size > 0 ? this.#byAsk : []) {
      if (what === POLL && routes.has(route) && this.#byAsk.delete(ask)) onEnd()
    }
  }

  onAnswer(from: NodeId, ask: number): void {
    const round = this.#byAsk.get(ask)
    if (round?.waitsFor.delete(from) !== true || round.waitsFor.size > 0) return
    this.#byAsk.delete(ask)
    round.onEnd()
  }
}
