/**
 * The open sessions of one node, and their idle timeouts (`sessionLeaseMs`).
 *
 * A session ends when its client closes it, disconnects or stays idle too long. It also ends when the lease
 * on its locks expires, or the node loses its own lease. Sessions are ordered by last activity, so the first
 * one times out next and none needs its own timer.
 */

import type { Instant, Millis } from '@holdfast/primitives'
import { Queue, type Queued } from '@holdfast/primitives/internal'
import type { Program } from '@holdfast/session/internal'
import type { SessionNumber } from '../model/inputs.ts'

export interface OpenSession {
  readonly session: SessionNumber
  /** The client's identity: connection metadata at first, then also its self-description. */
  program: Program
  readonly openedAt: Instant
  readonly isEmbedded: boolean
  /** When the node got the last call of the session. */
  readonly heardAt: Instant
  /** When the program itself last pinged, and whether its keepalive thread has pinged since. */
  pingedAt: Instant
  block: 'short' | 'logged' | undefined
  /** The side connection that has renewed its lease last. */
  side?: SessionNumber
  /** Stable for the session's lifetime. Absent until the handshake. */
  id: string | undefined
  /** True for a connection that has said that it has no session of its own. */
  isSide: boolean
  /** Why the node takes no new session. Set until the first call shows what the connection is for. */
  refusal?: string | undefined
  /** These two are as in the input `session-opened`. */
  readonly mayAdminister: boolean
  readonly ofMember: string | undefined
  /** True for the session of an operator's command. */
  isAdmin?: boolean
  /** As in `SessionReport`. */
  isTokenRemoved?: boolean
  /** True once the engine has got a call. */
  hasCalled: boolean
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

  open(
    known: Pick<
      OpenSession,
      'session' | 'program' | 'isEmbedded' | 'refusal' | 'mayAdminister' | 'ofMember'
    >,
    now: Instant,
  ): void {
    const { session } = known
    this.end(session)
    const links = { before: undefined, behind: undefined }
    const entry: Entry = {
      ...known,
      openedAt: now,
      heardAt: now,
      pingedAt: now,
      block: undefined,
      id: undefined,
      isSide: false,
      hasCalled: false,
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

  /** Resets the session's idle timeout. Returns `undefined` if the session is not open. */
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

  /** The sessions whose idle timeouts have expired. */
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
