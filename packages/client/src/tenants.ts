/** Opens the program's open lockspaces again in each new session, before the program uses that session. */
import type { Session } from './session/session.ts'

/** An open lockspace, as a new session sees it. */
export interface SessionTenant {
  /** Prepares the session. Rejects only when the session has ended. */
  moveInto(session: Session): Promise<void>
}

export class Tenants {
  readonly #bySpace = new Map<string, SessionTenant>()
  readonly #bySession = new WeakMap<Session, Set<SessionTenant>>()

  has(space: string): boolean {
    return this.#bySpace.has(space)
  }

  /** Adds a tenant that has moved into this session. */
  add(space: string, tenant: SessionTenant, session: Session): void {
    this.#bySpace.set(space, tenant)
    this.#in(session).add(tenant)
  }

  delete(space: string): void {
    this.#bySpace.delete(space)
  }

  isIn(session: Session, tenant: SessionTenant): boolean {
    return this.#in(session).has(tenant)
  }

  /** Moves in the tenants that are not there yet. */
  async moveInto(session: Session): Promise<void> {
    const there = this.#in(session)
    const others = [...this.#bySpace.values()].filter((tenant) => !there.has(tenant))
    for (const tenant of others) there.add(tenant)
    await Promise.all(others.map((tenant) => tenant.moveInto(session)))
  }

  #in(session: Session): Set<SessionTenant> {
    const there = this.#bySession.get(session) ?? new Set()
    this.#bySession.set(session, there)
    return there
  }
}
