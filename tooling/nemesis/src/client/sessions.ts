import type { Cluster } from '@holdfast/client'
import { type ConnectionSettings, connectBy } from './connection-settings.ts'

interface Session {
  readonly cluster: Cluster
  uses: number
}

/**
 * The sessions of a client. A session never fails back, so after a few faults no client would be on loopback.
 * The client therefore opens a new session at its local node, while operations in flight finish in the old
 * one.
 */
export class Sessions {
  readonly #contact: ConnectionSettings
  #newest: Session

  constructor(settings: ConnectionSettings, first: Cluster) {
    this.#contact = settings
    this.#newest = { cluster: first, uses: 0 }
  }

  /** Runs one use of a lock in the newest session. */
  async lend(use: (cluster: Cluster) => Promise<void>): Promise<void> {
    const session = this.#newest
    session.uses += 1
    await use(session.cluster)
    session.uses -= 1
    await this.#closeIfDone(session)
  }

  /** Opens a new session unless the newest one is at this node. */
  async returnTo(home: string | undefined): Promise<void> {
    const old = this.#newest
    if (home === undefined || old.cluster.node === home) return
    this.#newest = { cluster: await connectBy(this.#contact), uses: 0 }
    await this.#closeIfDone(old)
  }

  async #closeIfDone(session: Session): Promise<void> {
    if (session !== this.#newest && session.uses === 0) await session.cluster.close()
  }
}
