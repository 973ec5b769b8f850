/**
 * Counts the sessions of each user for its quota. Only those count that `sessions` lists. A spare connection does not, nor
 * a branch of a busy program, nor a route that is not confirmed. A session that connects again counts once.
 */
import type { SessionCall } from '@holdfast/session'
import { firstSecretIn, offerIn } from '@holdfast/session/internal'
import type { User } from './user.ts'

/** For each session of its quota a user may have so many connections, so that the uncounted ones have a limit, too. */
const CONNECTIONS_PER_SESSION = 64

/** One connection of a user. */
export class Seat {
  /** A new connection counts until its first calls tell more. */
  #kind: 'new' | 'spare' | 'attached' | 'branch' | 'listed' = 'new'
  #secret: string | undefined
  #isAdmitted = false
  readonly #all: Set<Seat>

  /** `all`: the other connections of the user. */
  constructor(all: Set<Seat>) {
    this.#all = all.add(this)
  }

  /** False while the node must hear the first calls before it opens a session. */
  get isAdmitted(): boolean {
    return this.#isAdmitted
  }

  /** Admits the connection if there is room for whatever it may be. Returns the reason if there is room for nothing. */
  begin({ name, sessionsMax }: User): string | undefined {
    const most = sessionsMax * CONNECTIONS_PER_SESSION
    if (this.#all.size > most)
      return `user ${name} has ${most} connections to this node: close some`
    this.#isAdmitted = this.#hasRoom(sessionsMax)
    return undefined
  }

  /** Notes a call. Returns the reason if it begins a session for which the user has no room. */
  hear(call: SessionCall, user: User): string | undefined {
    const before = this.#kind
    if (before === 'listed' || before === 'branch') return undefined
    if (call.kind === 'attach') this.#secret ??= call.secret
    if (call.kind === 'ticket') this.#secret ??= offerIn(call.ticket)?.secret
    this.#kind = this.#kindAfter(call)
    if (this.#kind === before) return undefined
    // A client trusts only this route once it confirms, so its `attach` is judged.
    const hasPlace = before === 'attached' || (before === 'new' && this.#isAdmitted)
    const needsNone = this.#kind === 'spare' || this.#kind === 'branch'
    if (!(hasPlace || needsNone || this.#hasRoom(user.sessionsMax))) return whyNoRoom(user)
    this.#isAdmitted = true
    return undefined
  }

  get isSpare(): boolean {
    return this.#kind === 'spare'
  }

  leave(): void {
    this.#all.delete(this)
  }

  #kindAfter({ kind }: SessionCall): 'new' | 'spare' | 'attached' | 'branch' | 'listed' {
    if (kind === 'introduce' || kind === 'ping' || kind === 'close') return this.#kind
    if (firstSecretIn(this.#secret ?? '') !== undefined) return 'branch'
    if (kind === 'attach') return 'attached'
    return kind === 'spare' && this.#kind === 'new' ? 'spare' : 'listed'
  }

  #hasRoom(sessionsMax: number): boolean {
    if (this.#all.size <= sessionsMax) return true
    const others = new Set<unknown>()
    for (const seat of this.#all) {
      const counts = seat.#isAdmitted && (seat.#kind === 'new' || seat.#kind === 'listed')
      if (counts) others.add(seat.#secret ?? seat)
    }
    others.delete(this.#secret ?? this)
    return others.size < sessionsMax
  }
}

export function whyNoRoom({ name, sessionsMax }: User): string {
  const quota = `user ${name} has used up its quota of sessions at this node (${sessionsMax})`
  return `${quota}: close one, or ask an operator for a higher quota`
}
