/**
 * Extends a session's base lease to its timeout (T1 and T2 in `failover.md`). The extension outlasts this node's own
 * lease, so whoever takes over must know of the session: each member, or the next incarnation of a single node.
 *
 * Invariant: until that is certain, the pong marks the extension as a mere offer. `registered` then confirms it.
 */
import { extensionMs, outlastMs } from '@holdfast/membership/internal'
import type { Instant, Millis } from '@holdfast/primitives'
import type { Extension, Route } from '@holdfast/recovery/internal'
import { hasAlwaysBeenAlone } from '@holdfast/recovery/internal'
import type { SessionManagerContext } from './manager-context.ts'
import type { OpenSession, Sessions } from './sessions.ts'

export class LeaseExtensions {
  readonly #context: SessionManagerContext
  readonly #sessions: Sessions

  constructor(context: SessionManagerContext, sessions: Sessions) {
    this.#context = context
    this.#sessions = sessions
  }

  /** Call this with each ping that gets a base lease. `askedMs` is 0 if it asks for no extension. */
  offer(open: OpenSession, route: Route, askedMs: Millis, now: Instant): Extension | undefined {
    const { self, membership, routes, authorityMs, outbox } = this.#context
    const { registrations } = routes
    const known = registrations.of(route)
    // During a failover a client of 0.5.0 counts offers at once, so none may outlast the entry that it carries.
    const mostMs = known?.isComplete === false ? known.entry.waitMs : Infinity
    const waitMs = Math.min(this.#waitMs(askedMs), mostMs)
    const keptMs = this.#keptMs(route, now)
    if (waitMs === 0 && keptMs === 0) {
      if (registrations.isExpired(route, now)) registrations.end(route) // T3
      return undefined
    }
    // A node lease of the former timing may be longer than `promiseMs`.
    const leaseMs = Math.min(authorityMs(now), membership.timing.promiseMs)
    const limitMs = membership.extensionLimit() - now // T9
    const wantedMs = Math.max(leaseMs + waitMs, keptMs)
    const forMs = Math.min(wantedMs, this.#context.maxExtendedMs(now), limitMs)
    if (forMs <= leaseMs) return undefined
    const onEnd = (): void => {
      if (!this.#sessions.has(open.session)) return
      outbox.notify(open.session, { kind: 'registered' })
      routes.onLease(route, route.extendedUntil)
    }
    if (hasAlwaysBeenAlone(membership.view))
      return this.#context.extendOnDisk(route, forMs, onEnd, now)
    const { note } = this.#context
    note.erase(now)
    // A client of 0.5.0 would count this offer at once, and so before the round in which the note is erased (T8).
    if (route.phase === 'attached' && note.stands) return undefined
    if (!this.#hasEntry(route, waitMs)) {
      const entry = { id: route.id, route: route.number, waitMs, node: self, program: open.program }
      registrations.begin(route, entry, onEnd) // T2
    }
    return { forMs, isRegistered: registrations.of(route)?.isComplete === true }
  }

  /** True when `offer` would cause no message and no write. */
  isSteady(open: OpenSession, askedMs: Millis, now: Instant): boolean {
    const { table, registrations } = this.#context.routes
    const route = table.get(open.session)
    if (route === undefined) return true
    if (this.#keptMs(route, now) > 0) return false
    const waitMs = this.#waitMs(askedMs)
    if (waitMs > 0 && this.#context.note.stands) return false
    return waitMs === 0 ? !registrations.isExpired(route, now) : this.#hasEntry(route, waitMs)
  }

  /**
   * What is left of the lease that the session has kept from a single node's last start (C2). It may be longer than the
   * session's timeout. Unless this start grants it again, the failover and all other programs wait for its end.
   */
  #keptMs({ awaitedLease }: Route, now: Instant): Millis {
    const { membership, awaitsSessions } = this.#context
    if (awaitedLease === undefined || !awaitsSessions()) return 0
    return hasAlwaysBeenAlone(membership.view)
      ? Math.max(0, Math.ceil(awaitedLease.until - now))
      : 0
  }

  #hasEntry(route: Route, waitMs: Millis): boolean {
    return waitMs <= (this.#context.routes.registrations.of(route)?.entry.waitMs ?? 0)
  }

  /** How long the extended lease outlasts the node's. 0 if the session gets no extension. */
  #waitMs(askedMs: Millis): Millis {
    const { membership, limits } = this.#context
    const { promiseMs, graceMs = 0, sessionTimeoutMs: agreedMs = 0 } = membership.timing
    const sessionTimeoutMs = Math.min(askedMs, agreedMs, limits.sessionLeaseMs)
    const timing = { promiseMs, graceMs, sessionTimeoutMs }
    return extensionMs(timing) > 0 ? Math.floor(outlastMs(timing)) : 0
  }
}
