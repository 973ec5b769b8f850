/**
 * The timeout for session failover. An unfinished route keeps a failed node's resources closed for everyone,
 * so the node bans a session whose route stays unfinished too long. A route remains unfinished while any
 * higher route of its session is, so retrying does not reset the timeout.
 *
 * Each lock that the client delivers prolongs the timeout, so a large failover that makes progress never meets
 * it. Only the furthest route counts, so delivering the same locks again gains nothing.
 *
 * The clock runs only while the node's grace has elapsed (`reclaim-barrier.ts`). Until then no poll of the
 * members can complete, whatever the client does.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import { Schedule } from '@holdfast/primitives/internal'
import { isUnfinished, type Route } from './route-table.ts'

/** How long a failover may take, apart from the time for its locks. */
export const FAILOVER_MS_MAX: Millis = 60_000
/** Several times what the reclaim of a full record takes on a slow machine. */
const MS_PER_LOCK: Millis = 1

interface Due {
  readonly route: Route
  readonly sinceMs: Millis
  /** The route's progress when this deadline was set. */
  readonly progress: number
}

export class FailoverTimeout {
  /** A route that has served is unfinished again when it is replaced. Only its newest entry counts. */
  readonly #newest = new WeakMap<Route, Due>()
  /** Deadlines on the pausable clock of `#elapsedMs`. */
  readonly #dues = new Schedule<Due>(
    (due) => isUnfinished(due.route) && this.#newest.get(due.route) === due,
  )
  #accumulatedMs: Millis = 0
  #runningSince: Instant | undefined

  get hasUnfinished(): boolean {
    return this.#dues.next() !== undefined
  }

  #elapsedMs(now: Instant): Millis {
    return this.#accumulatedMs + now - (this.#runningSince ?? now)
  }

  setGraceElapsed(hasGraceElapsed: boolean, now: Instant): void {
    this.#accumulatedMs = this.#elapsedMs(now)
    this.#runningSince = hasGraceElapsed ? now : undefined
  }

  /** Call this when the route becomes unfinished. */
  begin(route: Route, now: Instant): void {
    this.#set(route, this.#elapsedMs(now))
  }

  #set(route: Route, sinceMs: Millis): void {
    const due = { route, sinceMs, progress: route.progress }
    this.#newest.set(route, due)
    this.#dues.add(due, sinceMs + FAILOVER_MS_MAX + due.progress * MS_PER_LOCK)
  }

  /** Returns a route that has timed out, and restarts its timeout. */
  takeOverdue(now: Instant): Route | undefined {
    const due = now >= (this.deadline() ?? Infinity) ? this.#dues.peek() : undefined
    if (due === undefined) return undefined
    const hasProgressed = due.route.progress > due.progress
    this.#set(due.route, hasProgressed ? due.sinceMs : this.#elapsedMs(now))
    return hasProgressed ? undefined : due.route
  }

  deadline(): Instant | undefined {
    const [dueMs, since] = [this.#dues.next(), this.#runningSince]
    return dueMs === undefined || since === undefined
      ? undefined
      : since + dueMs - this.#accumulatedMs
  }
}
