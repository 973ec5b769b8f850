/**
 * The master's index of routes, each with its lock copies. A route is a session's attachment to one node.
 * After a failover, a reclaim finds its copy here by session id and lock number.
 */
import type { NodeId } from '@holdfast/primitives'
import { NumberMap } from '@holdfast/primitives/internal'
import type { Route } from '../model/route.ts'
import type { Job } from '../services/long-work.ts'

export interface KnownRoute<Copy> extends Route {
  /** By the session's numbers of the locks. */
  readonly copies: NumberMap<Copy>
  /**
   * True once a newer route of the session is known. The master then accepts no request from this one, as
   * from a route that has ended.
   */
  isOutdated: boolean
  /** True once its node has ended the route. */
  isOver: boolean
}

export class Routes<Copy> {
  readonly #self: () => NodeId
  /** By session. This node may have sessions before it has an id. */
  readonly #own = new Map<number, KnownRoute<Copy>>()
  readonly #byHolder = new Map<NodeId, Map<number, KnownRoute<Copy>>>()
  /** The highest route of each session comes first. */
  readonly #byId = new Map<string, readonly KnownRoute<Copy>[]>()
  /** The routes of lost nodes, until their retained locks are freed. */
  #retained: KnownRoute<Copy>[] = []

  constructor(self: () => NodeId) {
    this.#self = self
  }

  #sessionsOf(holder: NodeId): Map<number, KnownRoute<Copy>> | undefined {
    return holder === this.#self() ? this.#own : this.#byHolder.get(holder)
  }

  of(holder: NodeId, session: number): KnownRoute<Copy> | undefined {
    return this.#sessionsOf(holder)?.get(session)
  }

  /** Does nothing for a route that is known already. */
  learn(holder: NodeId, session: number, { id, number }: Route): void {
    const sessions = this.#sessionsOf(holder) ?? new Map<number, KnownRoute<Copy>>()
    if (sessions.has(session)) return
    if (sessions !== this.#own) this.#byHolder.set(holder, sessions)
    const route = { id, number, copies: new NumberMap<Copy>(), isOutdated: false, isOver: false }
    sessions.set(session, route)
    const all = [route, ...(this.#byId.get(id) ?? [])].sort((a, b) => b.number - a.number)
    // The links of a route have its number, too.
    for (const one of all) one.isOutdated ||= one.number < (all[0]?.number ?? 0)
    this.#byId.set(id, all)
  }

  /** The copy of a lock, under this route or an earlier one. */
  find({ id, number }: Route, sessionLock: number): Copy | undefined {
    for (const route of this.#byId.get(id) ?? []) {
      const copy = route.number <= number ? route.copies.get(sessionLock) : undefined
      if (copy !== undefined) return copy
    }
    return undefined
  }

  /** Returns the route, with the copies that it still has. */
  end(holder: NodeId, session: number): KnownRoute<Copy> | undefined {
    const route = this.of(holder, session)
    this.#sessionsOf(holder)?.delete(session)
    if (route !== undefined) this.#forget(route)
    return route
  }

  #forget(route: KnownRoute<Copy>): void {
    route.isOver = true
    const others = this.#byId.get(route.id)?.filter((one) => one !== route) ?? []
    if (others.length > 0) this.#byId.set(route.id, others)
    else this.#byId.delete(route.id)
  }

  /** Another process may get the id of a lost node. Reclaims still find the copies of its routes. */
  *retain(lost: ReadonlySet<NodeId>): Job {
    for (const holder of lost) {
      for (const route of this.#byHolder.get(holder)?.values() ?? [])
        yield void this.#retained.push(route)
      this.#byHolder.delete(holder)
    }
  }

  *forgetRetained(): Job {
    for (const route of this.#retained) yield this.#forget(route)
    this.#retained = []
  }
}
