/**
 * Enforces each user's session quota. Only sessions that `sessions` lists count: not links, the
 * keepalive thread's connections or unconfirmed attaches. A reconnecting session counts once.
 *
 * The quota refuses only new sessions: not one that fails over with locks, nor the command of an administrator.
 */
import type { SessionCall } from '@holdfast/session'
import { isAdminHandshake, offerIn } from '@holdfast/session/internal'
import type { User } from './user.ts'

/** Connections allowed per session of the quota, so that uncounted connections are bounded too. */
const CONNECTIONS_PER_SESSION = 64

/** One connection of a user. */
export class QuotaSlot {
  /** A new connection counts as a session until its first calls reveal its purpose. */
  #kind: 'new' | 'spare' | 'attached' | 'link' | 'listed' = 'new'
  #secret: string | undefined
  #isAdmitted = false
  readonly #all: Set<QuotaSlot>

  /** `all`: the other connections of the user. */
  constructor(all: Set<QuotaSlot>) {
    this.#all = all.add(this)
  }

  /** False while the node must see the first calls before it opens a session. */
  get isAdmitted(): boolean {
    return this.#isAdmitted
  }

  /**
   * Admits the connection immediately if the user is under its session quota. Returns an error message if the
   * connection limit is exceeded.
   */
  begin({ name, sessionsMax }: User): string | undefined {
    const most = sessionsMax * CONNECTIONS_PER_SESSION
    if (this.#all.size > most)
      return `user ${name} has ${most} connections to this node: close some`
    this.#isAdmitted = this.#isUnderQuota(sessionsMax)
    return undefined
  }

  /**
   * Classifies the connection by a call. Returns an error message if the call starts a session beyond the
   * quota.
   */
  onCall(call: SessionCall, user: User): string | undefined {
    const before = this.#kind
    if (before === 'listed' || before === 'link') return undefined
    if (call.kind === 'attach') this.#secret ??= call.secret
    if (call.kind === 'ticket') this.#secret ??= offerIn(call.ticket)?.secret
    this.#kind = this.#kindAfter(call)
    if (this.#kind === before) return undefined
    // Enforce the quota at `attach`: after `confirm` the client relies on this route's lease alone.
    const isCounted = before === 'attached' || (before === 'new' && this.#isAdmitted)
    const isSpared =
      (call.kind === 'attach' && call.locks > 0) || (user.isAdmin && isAdminHandshake(call))
    const needsNone = isSpared || this.#kind === 'spare' || this.#kind === 'link'
    if (!(isCounted || needsNone || this.#isUnderQuota(user.sessionsMax)))
      return quotaExceededMessage(user)
    this.#isAdmitted = true
    return undefined
  }

  get isSide(): boolean {
    return this.#kind === 'spare'
  }

  leave(): void {
    this.#all.delete(this)
  }

  #kindAfter({ kind }: SessionCall): 'new' | 'spare' | 'attached' | 'link' | 'listed' {
    if (kind === 'introduce' || kind === 'ping' || kind === 'close') return this.#kind
    if (kind === 'link') return 'link'
    if (kind === 'attach') return 'attached'
    return kind === 'spare' && this.#kind === 'new' ? 'spare' : 'listed'
  }

  #isUnderQuota(sessionsMax: number): boolean {
    if (this.#all.size <= sessionsMax) return true
    const others = new Set<unknown>()
    for (const slot of this.#all) {
      const counts = slot.#isAdmitted && (slot.#kind === 'new' || slot.#kind === 'listed')
      if (counts) others.add(slot.#secret ?? slot)
    }
    others.delete(this.#secret ?? this)
    return others.size < sessionsMax
  }
}

export function quotaExceededMessage({ name, sessionsMax }: User): string {
  const quota = `user ${name} has used up its quota of sessions at this node (${sessionsMax})`
  return `${quota}: close one, or ask an operator for a higher quota`
}
