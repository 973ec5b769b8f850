import { type Cluster, connect, type Lock } from '@holdfast/client'
import type { Stage } from './stage.ts'
import { CLUSTER } from './stage-nodes.ts'

/** A Node.js client in the harness's own process that competes for the lock of the client under test. */
export class Rival {
  lock: Lock | undefined
  /** Wall-clock time of its grant, in ms. */
  grantedAt: number | undefined
  /** Why it has given up. */
  failure: string | undefined
  readonly #ending = new AbortController()
  #cluster: Cluster | undefined

  /** Requests the lock immediately, preferring nodes other than `avoid`. */
  constructor(
    stage: Stage,
    name: string,
    avoid: string | undefined,
    onGrant: (at: number) => void,
  ) {
    const addresses = stage.nodes
      .toReversed()
      .toSorted((a, b) => Number(a.name === avoid) - Number(b.name === avoid))
    const { signal } = this.#ending
    const access = {
      cluster: CLUSTER,
      token: stage.token,
      name: 'rival',
      patienceMs: 60_000,
      signal,
    }
    const ask = async (): Promise<void> => {
      this.#cluster = await connect(
        addresses.map(({ address }) => address),
        access,
      )
      if (signal.aborted) return await this.#cluster.close()
      this.lock = await this.#cluster.lockspace('default').acquire(name, { signal })
      this.grantedAt = Date.now()
      onGrant(this.grantedAt)
    }
    ask().catch((error: unknown) => {
      this.failure = String(error)
    })
  }

  /** True while it holds the lock under a valid lease. */
  get holds(): boolean {
    return this.lock?.held === true
  }

  /** Frees its lock. */
  dispose(): void {
    this.#ending.abort()
    void this.#cluster?.close({ drainMs: 0 })
  }
}
