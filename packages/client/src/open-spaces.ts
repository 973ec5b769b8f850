/** Opens the program's open lockspaces again in each new session, before the program uses that session. */
import type { Session } from './session/session.ts'

/** An open lockspace, as a new session sees it. */
export interface ReopenableSpace {
  /** Opens the lockspace in that session. Rejects only when the session has ended. */
  reopenIn(session: Session): Promise<void>
}

export class OpenSpaces {
  readonly #bySpace = new Map<string, ReopenableSpace>()
  readonly #bySession = new WeakMap<Session, WeakSet<ReopenableSpace>>()

  has(space: string): boolean {
    return this.#bySpace.has(space)
  }

  /** Adds a lockspace that is open in this session. */
  add(space: string, lockspace: ReopenableSpace, session: Session): void {
    this.#bySpace.set(space, lockspace)
    this.#in(session).add(lockspace)
  }

  delete(space: string): void {
    this.#bySpace.delete(space)
  }

  isIn(session: Session, lockspace: ReopenableSpace): boolean {
    return this.#in(session).has(lockspace)
  }

  /** Opens the lockspaces that this session does not have yet. */
  async reopenIn(session: Session): Promise<void> {
    const there = this.#in(session)
    const others = [...this.#bySpace.values()].filter((lockspace) => !there.has(lockspace))
    for (const lockspace of others) there.add(lockspace)
    await Promise.all(others.map((lockspace) => lockspace.reopenIn(session)))
  }

  #in(session: Session): WeakSet<ReopenableSpace> {
    const there = this.#bySession.get(session) ?? new WeakSet()
    this.#bySession.set(session, there)
    return there
  }
}
