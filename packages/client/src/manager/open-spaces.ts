/** Opens the program's open lockspaces again in each new session, before the program uses that session. */
import type { Session } from '../session/session.ts'

/** An open lockspace, as a new session sees it. */
export interface ReopenableSpace {
  /** Opens the lockspace in that session. Rejects only when the session has ended. */
  reopenIn(session: Session): Promise<void>
}

type Openings = WeakMap<ReopenableSpace, Promise<void>>

export class OpenSpaces {
  readonly #bySpace = new Map<string, ReopenableSpace>()
  readonly #bySession = new WeakMap<Session, Openings>()

  has(space: string): boolean {
    return this.#bySpace.has(space)
  }

  /** Adds a lockspace that is open in this session. */
  add(space: string, lockspace: ReopenableSpace, session: Session): void {
    this.#bySpace.set(space, lockspace)
    this.#in(session).set(lockspace, Promise.resolve())
  }

  delete(space: string): void {
    this.#bySpace.delete(space)
  }

  /** Opens the lockspaces that this session does not have yet. Resolves when it has all. */
  async reopenIn(session: Session): Promise<void> {
    const there = this.#in(session)
    const all = [...this.#bySpace.values()]
    for (const one of all) if (!there.has(one)) there.set(one, one.reopenIn(session))
    await Promise.all(all.map((one) => there.get(one)))
  }

  #in(session: Session): Openings {
    const there = this.#bySession.get(session) ?? new WeakMap()
    this.#bySession.set(session, there)
    return there
  }
}
