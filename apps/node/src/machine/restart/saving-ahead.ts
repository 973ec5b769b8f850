/**
 * On a program's call `save`, a node that is alone writes that session's locks to its disk. So these locks survive a crash.
 * `saved-record.ts` has the whole picture, and `saved-locks.ts` of the session package has the program's side.
 *
 *     save ──► the record gets the locks of each session with a promise ──► the record is on the disk ──► saved
 *     no promise is left ──► the record forgets the locks
 *
 * Invariants:
 * - W1: The answer `saved` is a *promise*: the record keeps the session's locks for half of `keptMs`. The program renews that promise.
 * - W2: Each write has all sessions with a promise, as they are at one instant. So their locks do not conflict.
 * - W3: The locks may change after the write, so the node marks them stale (K5). A stale lock cannot stay persistent (K6),
 *   so the node refuses a session with a persistent lock. While that session has a promise, the node refuses all sessions.
 *   Otherwise a program that missed the grant of that lock would inherit a lock that is not persistent.
 * - W4: A program takes the end of its connection for a crash. So a node that ends a connection keeps the locks for `keptMs`.
 * - W5: After a crash the next start grants nothing for `promiseMs`. So the node saves only when programs can wait twice as long.
 * - W6: A program with `outliveMs` cannot tell a crash from a broken connection. So the node and its record keep such locks for the
 *   whole `keptMs` after each save, unless the program gives them up. `outliveMs` must allow that. W4 adds nothing for such a program.
 */
import type { SavedSession } from '@holdfast/lock-engine'
import type { Membership } from '@holdfast/membership'
import type { Instant, Millis } from '@holdfast/primitives'
import { refusalOf, type SessionCall } from '@holdfast/session'
import type { NodeInput, SessionNumber } from '../inputs.ts'
import type { LockWriter } from './lock-writer.ts'
import type { RestartParts, Restoring } from './restoring.ts'
import { WRITE_AHEAD } from './saved-record.ts'

/** A running node saves at most so many locks, because it reads them all in one turn. */
const LOCKS_MAX = 1_000
/** The pause between two writes grows with the locks, so that the writes leave time for other work. */
const PAUSE_MS_PER_LOCK: Millis = 0.2

interface Ask {
  readonly session: SessionNumber
  readonly call: Extract<SessionCall, { readonly kind: 'save' }>
}

export interface SavingAheadParts extends RestartParts {
  /** True when the node grants locks alone, and does not leave. */
  staysAlone(): boolean
  readonly membership: Pick<Membership, 'timing'>
}

export class SavingAhead {
  readonly #node: SavingAheadParts
  readonly #restoring: Restoring
  readonly #writer: LockWriter
  readonly #sessionLeaseMs: Millis
  /** Until when the record must have the locks of each session (W1). */
  readonly #promises = new Map<SessionNumber, Instant>()
  /** The sessions with a promise whose programs count their trust from the save (W6). */
  readonly #outliving = new Set<SessionNumber>()
  #asks: Ask[] = []
  /** The calls that the running write answers. */
  #writing: readonly Ask[] | undefined
  #writeAt: Instant = Number.NEGATIVE_INFINITY
  #peerHeardAt: Instant = Number.NEGATIVE_INFINITY

  constructor(
    node: SavingAheadParts,
    restoring: Restoring,
    writer: LockWriter,
    sessionLeaseMs: Millis,
  ) {
    this.#node = node
    this.#restoring = restoring
    this.#writer = writer
    this.#sessionLeaseMs = sessionLeaseMs
  }

  /** The sessions that each record must have. */
  get promised(): readonly SessionNumber[] {
    return [...this.#promises.keys()].filter((session) => this.#node.engine.holds(session))
  }

  ask(session: SessionNumber, call: Ask['call']): void {
    this.#asks.push({ session, call })
  }

  /** Another node may want to join. It can do so when all promises have expired (K4). */
  onPacket(now: Instant): void {
    this.#peerHeardAt = now
  }

  /** The node has ended the connection of a session (W4). */
  onAbandoned(session: SessionNumber, now: Instant): void {
    if (!this.#promises.has(session) || this.#outliving.has(session)) return
    this.#keepWhole(session, now)
  }

  #keepWhole(session: SessionNumber, now: Instant): void {
    const until = now + this.#node.keptMs
    this.#promises.set(session, until)
    this.#node.desk.promise(session, until)
  }

  /** The orderly stop has saved all these sessions anew, so this start must not write again. */
  end(): void {
    this.#promises.clear()
  }

  /** Call this after each input. */
  watch(now: Instant): void {
    if (this.#promises.size > 0) this.#expire(now)
    if (this.#asks.length === 0 || this.#writing !== undefined || now < this.#writeAt) return
    const asks = this.#asks
    this.#asks = []
    const saved = this.#mayWrite(now) ? this.#write(asks, now) : new Set()
    if (saved.size > 0) this.#writing = asks.filter(({ session }) => saved.has(session))
    for (const ask of asks) if (!saved.has(ask.session)) this.#refuse(ask, now)
  }

  #mayWrite(now: Instant): boolean {
    const { staysAlone, keptMs, membership } = this.#node
    const isQuiet = now >= this.#peerHeardAt + keptMs
    const isLongEnough = Math.min(keptMs, this.#sessionLeaseMs) >= 2 * membership.timing.promiseMs // W5
    return isLongEnough && isQuiet && staysAlone() && this.#restoring.isOver // K7
  }

  deadline(): Instant | undefined {
    if (this.#asks.length > 0 && this.#writing === undefined) return this.#writeAt
    return this.#promises.values().next().value
  }

  /** Reads only the oldest promises, because any one of them keeps the record. */
  #expire(now: Instant): void {
    for (const [session, until] of this.#promises) {
      if (now < until && this.#node.engine.holds(session)) return
      this.#promises.delete(session)
      this.#outliving.delete(session)
    }
    this.#node.record.forget()
  }

  /** Begins a write. Returns the sessions that get a new promise. */
  #write(asks: readonly Ask[], now: Instant): ReadonlySet<SessionNumber> {
    const { engine, keptMs } = this.#node
    const promised = this.promised.filter((session) => now < (this.#promises.get(session) ?? now))
    const asking = new Set(asks.map(({ session }) => session))
    const chosen = this.#choose(new Set([...promised, ...asking]), now)
    const saved = engine.save(chosen, { withOrphans: false })
    const comesBack = (session: SessionNumber): boolean => isRestorable(saved.get(session))
    const renewed = new Set([...asking].filter(comesBack))
    if (renewed.size === 0 || !promised.every(comesBack)) return new Set() // W2, W3
    for (const session of renewed) {
      const until = Math.max(now + keptMs / 2, this.#promises.get(session) ?? now) // W1
      this.#promises.delete(session)
      this.#promises.set(session, until)
      if (!this.#outlives(session)) continue
      this.#outliving.add(session)
      this.#keepWhole(session, now) // W6
    }
    const kept = [...saved].filter(([session]) => comesBack(session))
    this.#writer.write(WRITE_AHEAD, kept, { keptMs, isStale: true }, now) // W3
    return renewed
  }

  #outlives(session: SessionNumber): boolean {
    return (this.#node.desk.get(session)?.outliveMs ?? 0) >= this.#node.keptMs
  }

  /** Takes the sessions in their order, while there is room for their locks. Sets the pause before the next write. */
  #choose(sessions: Iterable<SessionNumber>, now: Instant): readonly SessionNumber[] {
    const chosen: SessionNumber[] = []
    let [locks, read] = [0, 0]
    for (const session of sessions) {
      const { held, waiting } = this.#node.engine.countsOf(session)
      read += held + waiting
      if (held === 0 || locks + held + waiting > LOCKS_MAX) continue
      chosen.push(session)
      locks += held + waiting
    }
    this.#writeAt = now + Math.min(read, LOCKS_MAX) * PAUSE_MS_PER_LOCK
    return chosen
  }

  /** Call this when any write of the record has ended. */
  onStored(input: Extract<NodeInput, { kind: 'stored' | 'store-failed' }>, now: Instant): void {
    const { desk, keptMs } = this.#node
    if (input.write !== WRITE_AHEAD) return
    const saved = { kind: 'saved', keptMs: desk.forClients(keptMs) } as const
    for (const ask of this.#writing ?? []) {
      const isKept = input.kind === 'stored' && this.#promises.has(ask.session) // W1
      const outlives = this.#outlives(ask.session) ? { outlives: true } : {}
      if (isKept) desk.tell(ask.session, { ...saved, ...outlives, call: ask.call.call }, now)
      else this.#refuse(ask, now)
    }
    this.#writing = undefined
  }

  #refuse({ session, call }: Ask, now: Instant): void {
    const reason = `node ${this.#node.self} cannot save the locks of this session now`
    this.#node.desk.tell(session, refusalOf(call, reason), now)
  }
}

function isRestorable(saved: SavedSession | undefined): boolean {
  return saved?.locks.every(({ persistent }) => persistent !== true) === true // W3
}
