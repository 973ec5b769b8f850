/**
 * The program's side of a session that it shares with the keepalive thread (C9 and C10 in `failover.md`).
 *
 * Invariant: the ledger changes, and a call on a lock is sent, only between `enter` and `leave`. The thread takes the
 * session over only outside of those, and then the program enters again only by a failover of its own.
 */
import type { Instant } from '@holdfast/primitives'
import type { NodeConnection } from '../connection/node-connection.ts'
import type { LeaseState } from '../connection/session-lease.ts'
import type { Event, LeaseNews, Opened } from '../contract/session-types.ts'
import type { Ledger } from '../ledger/ledger.ts'
import { LedgerMirror, type MirrorLog } from '../ledger/mirror.ts'

/** What the thread needs to renew a route's lease, and to fail over in time. */
export interface RouteState extends LeaseState {
  readonly connection: number
  readonly opened: Opened
  /** Absent if the session cannot fail over. */
  readonly attached: Event<'attached'> | undefined
  /** `searching`: the program looks for another node. `resuming`: it has confirmed a route, which does not serve yet. */
  readonly phase: 'serving' | 'searching' | 'resuming'
  /** True if the session needs the thread even without locks. */
  readonly isWatched: boolean
}

/** The part of a `RouteState` that no connection has. */
export type RouteFacts = () => Pick<RouteState, 'phase' | 'isWatched'>

/** The memory that both threads see. Each method is one atomic step. */
export interface SharedMemory extends MirrorLog {
  /** False if the thread has taken the session over. Otherwise it cannot until `release`. */
  claim(): boolean
  release(): void
  /** A number above that of each earlier route, whichever thread has attached it. */
  nextRoute(): number
  /** Claims the session, also from the thread, if no attach has followed that of this route. */
  confirm(route: number): boolean
  publish(state: RouteState, now: Instant): void
  /** The leases that the thread has been granted since the last call. */
  readNews(now: Instant): Iterable<LeaseNews>
  /** The thread must stop. */
  halt(): void
}

export class SharedSession {
  /** True once the program has noticed that the thread has the session, and until its next `confirm`. */
  isTaken = false
  /** How many calls of `enter` have had no `leave`. */
  depth = 0
  readonly #memory: SharedMemory
  readonly #mirror: LedgerMirror
  /** The lease expiry that the thread knows. */
  #publishedUntil: Instant | undefined
  readonly #facts: RouteFacts

  constructor(memory: SharedMemory, ledger: Ledger, facts: RouteFacts) {
    this.#facts = facts
    this.#memory = memory
    this.#mirror = new LedgerMirror(ledger, memory)
    ledger.mirror = this.#mirror
  }

  /** An input gives its connection, whose lease gets the thread's updates. Call `leave` afterwards in any case. */
  enter(conn?: NodeConnection, now: Instant = 0): boolean {
    if (conn) for (const update of this.#memory.readNews(now)) conn.lease.applyUpdate(update)
    if (this.depth === 0 && !this.isTaken) this.isTaken = !this.#memory.claim()
    this.depth += 1
    return !this.isTaken
  }

  leave(conn: NodeConnection, now: Instant): void {
    this.depth -= 1
    if (this.depth > 0 || this.isTaken) return
    this.#mirror.compact()
    const { opened, attached, number: connection, lease } = conn
    const { baseUntil, extendedUntil, lastGrant } = lease
    if (opened !== undefined && baseUntil + lease.until !== this.#publishedUntil) {
      this.#publishedUntil = baseUntil + lease.until
      const route = { connection, opened, attached, ...this.#facts() }
      this.#memory.publish({ ...route, baseUntil, extendedUntil, lastGrant }, now)
    }
    this.#memory.release()
  }

  /** One of the `RouteFacts` has changed. */
  republish(): void {
    this.#publishedUntil = undefined
  }

  nextRoute(): number {
    this.#publishedUntil = undefined
    return this.#memory.nextRoute()
  }

  /** Call this between `enter` and `leave`. */
  confirm(route: number): boolean {
    if (!this.#memory.confirm(route)) return false
    if (this.isTaken) this.#mirror.rewrite()
    this.isTaken = false
    this.#publishedUntil = undefined
    return true
  }

  /** For the first time, the log gets what the ledger has. */
  begin(conn: NodeConnection, now: Instant): void {
    this.enter()
    this.#mirror.rewrite()
    this.leave(conn, now)
  }

  halt(): void {
    this.#memory.halt()
  }
}
