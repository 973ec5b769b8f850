/**
 * An unfinished route keeps the names of a dead node closed for all. It stays unfinished for as long as a higher route of
 * its session is. So its age is that of the whole move, however often the client begins anew. The node bans a session
 * whose route is too old.
 *
 * The age grows only while the node is calm. Before that no roll call ends, whatever the client does.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import { Schedule } from '@holdfast/primitives/internal'
import { isUnfinished, type Route } from './route-table.ts'

export const MOVE_MS_MAX: Millis = 60_000

interface Due {
  readonly route: Route
}

export class MoveLimit {
  /** A route that has served is unfinished again when it is replaced. Only its newest entry counts. */
  readonly #newest = new WeakMap<Route, Due>()
  /** By the time for which the node has been calm in all. */
  readonly #dues = new Schedule<Due>(
    (due) => isUnfinished(due.route) && this.#newest.get(due.route) === due,
  )
  #calmBeforeMs: Millis = 0
  #calmSince: Instant | undefined

  get hasUnfinished(): boolean {
    return this.#dues.next() !== undefined
  }

  #calmMs(now: Instant): Millis {
    return this.#calmBeforeMs + now - (this.#calmSince ?? now)
  }

  setCalm(isCalm: boolean, now: Instant): void {
    this.#calmBeforeMs = this.#calmMs(now)
    this.#calmSince = isCalm ? now : undefined
  }

  /** Call this when the route becomes unfinished. */
  begin(route: Route, now: Instant): void {
    const due = { route }
    this.#newest.set(route, due)
    this.#dues.add(due, this.#calmMs(now) + MOVE_MS_MAX)
  }

  /** Returns a route that is too old, and begins its time anew. */
  takeOverdue(now: Instant): Route | undefined {
    const route = now >= (this.deadline() ?? Infinity) ? this.#dues.peek()?.route : undefined
    if (route !== undefined) this.begin(route, now)
    return route
  }

  deadline(): Instant | undefined {
    const [dueMs, since] = [this.#dues.next(), this.#calmSince]
    return dueMs === undefined || since === undefined
      ? undefined
      : since + dueMs - this.#calmBeforeMs
  }
}
