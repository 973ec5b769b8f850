/**
 * The open sessions of one node, and until when each may be silent.
 *
 * A session ends when its program closes it, when its connection ends, or when its lease ends in silence. A
 * session also ends when its program can no longer trust its locks, or when the node may not act any more.
 * Sessions need no timer of their own. They are in the order in which the node last heard them, so the first
 * one expires next.
 */

import type { Instant, Millis } from '@holdfast/primitives'
import { Queue, type Queued } from '@holdfast/primitives/internal'
import type { Program } from '@holdfast/session'
import type { SessionNumber } from '../model/inputs.ts'

export interface OpenSession {
  readonly session: SessionNumber
  /** The program that has the session. At first the facts of its connection, then its own description. */
  program: Program
  readonly openedAt: Instant
  readonly isEmbedded: boolean
  /** When the node got the last call of the session. */
  readonly heardAt: Instant
  /** How long the locks may outlive the connection. 0: the program ends with its connection. */
  outliveMs: Millis
  /** The session keeps it for life. Absent for a client of version 1. */
  id: string | undefined
  /** For a branch: the id of its program's first session. Operators see only that id. */
  branchOf: string | undefined
  /** True for a connection that only waits for an `attach`. */
  isSpare: boolean
  /** As in `SessionReport`. */
  isTokenRemoved?: boolean
  /** True once the engine has got a call. */
  hasCalled: boolean
  /** True for a client of version 1 that would try to continue its session elsewhere. */
  hasHeirs: boolean
  /** The version of the client. Version 1 checks events strictly, so it must get no new field, kind or word. */
  version: 1 | 2
}

interface Entry extends OpenSession, Queued<Entry> {
  heardAt: Instant
}

/** The first sweep of `#ended` comes at this size. */
const ENDED_MIN = 100

export class Sessions {
  readonly #leaseMs: Millis
  readonly #sessions = new Map<SessionNumber, Entry>()
  readonly #byAge = new Queue<Entry>()
  /** The programs of ended sessions, for lists of their locks. A sweep drops those without locks when the map has doubled. */
  readonly #ended = new Map<SessionNumber, Program>()
  #sweepAt = ENDED_MIN
  readonly #mayHaveLocks: (session: SessionNumber) => boolean

  constructor(leaseMs: Millis, mayHaveLocks: (session: SessionNumber) => boolean) {
    this.#mayHaveLocks = mayHaveLocks
    this.#leaseMs = leaseMs
  }

  get size(): number {
    return this.#sessions.size
  }

  open(known: Pick<OpenSession, 'session' | 'program' | 'isEmbedded'>, now: Instant): void {
    const { session } = known
    this.end(session)
    const links = { before: undefined, behind: undefined }
    const entry: Entry = {
      ...known,
      openedAt: now,
      heardAt: now,
      outliveMs: 0,
      version: 1,
      id: undefined,
      branchOf: undefined,
      isSpare: false,
      hasCalled: false,
      hasHeirs: false,
      ...links,
    }
    this.#sessions.set(session, entry)
    this.#byAge.addLast(entry)
  }

  get(session: SessionNumber): OpenSession | undefined {
    return this.#sessions.get(session)
  }

  has(session: SessionNumber): boolean {
    return this.#sessions.has(session)
  }

  /** The open sessions, by rising number. */
  values(): Iterable<OpenSession> {
    return this.#sessions.values()
  }

  /** A copy, so that the caller may end the sessions one by one. */
  numbers(): readonly SessionNumber[] {
    return [...this.#sessions.keys()]
  }

  /** Begins the lease of the session anew. Returns nothing when the session is not open. */
  heard(session: SessionNumber, now: Instant): OpenSession | undefined {
    const known = this.#sessions.get(session)
    if (known === undefined) return undefined
    known.heardAt = now
    if (known.behind === undefined) return known
    this.#byAge.remove(known)
    this.#byAge.addLast(known)
    return known
  }

  end(session: SessionNumber): boolean {
    const known = this.#sessions.get(session)
    if (known === undefined) return false
    this.#byAge.remove(known)
    if (this.#ended.size >= this.#sweepAt) this.#sweep()
    this.#ended.set(session, known.program)
    return this.#sessions.delete(session)
  }

  remember(session: SessionNumber, program: Program): void {
    this.#ended.set(session, program)
  }

  #sweep(): void {
    for (const session of this.#ended.keys()) {
      if (!this.#mayHaveLocks(session)) this.#ended.delete(session)
    }
    this.#sweepAt = ENDED_MIN + 2 * this.#ended.size
  }

  /** The program of an open session, or of an ended one whose locks are still there. */
  programOf(session: SessionNumber): Program | undefined {
    return this.#sessions.get(session)?.program ?? this.#ended.get(session)
  }

  /** The sessions whose leases have ended. */
  expired(now: Instant): readonly SessionNumber[] {
    const expired: SessionNumber[] = []
    for (const { session, heardAt } of this.#byAge) {
      if (heardAt + this.#leaseMs > now) break
      expired.push(session)
    }
    return expired
  }

  deadline(): Instant | undefined {
    const { first } = this.#byAge
    return first === undefined ? undefined : first.heardAt + this.#leaseMs
  }
}
