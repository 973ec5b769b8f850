/**
 * The holder or the waiter of the trial `local-holder`. It requests one lock per round, and replies to every
 * command.
 */
import { setTimeout as delay } from 'node:timers/promises'
import type { Cluster, Lock } from '@holdfast/client'
import { now } from '../history/event.ts'
import { LOCKSPACE } from '../processes/access-file.ts'
import { type ConnectionSettings, connectBy, isOnLoopback } from './connection-settings.ts'

export type RivalCommand =
  /** Opens a new session and asks for the lock in EX. Does not wait for the grant. */
  | { readonly kind: 'want'; readonly lock: string }
  /** With `queue` the program also queries its node. */
  | { readonly kind: 'look' | 'queue' | 'unlock' | 'close' }

/** What the program has seen in this round. Times are by the shared clock. */
export interface Observation {
  readonly hasLoopback: boolean
  readonly node: string | undefined
  /** The answer to `queue`: how many locks and requests the node of the session masters. */
  readonly mastered?: number
  readonly grantedAt?: number
  /** The last time at which `held` was true or the signal had not aborted. */
  readonly trustedUntil?: number
  /** True if the lock was lost before the `unlock` command. */
  readonly isLost: boolean
  /** The calls that have failed. The program asks for its lock again after each. */
  readonly failures: readonly string[]
}

/** How often the program checks its lock, in ms. */
const CHECK_INTERVAL_MS = 2
const RETRY_MS = 100

class Attempt {
  readonly #cluster: Cluster
  readonly #failures: string[] = []
  #seen: Omit<Observation, 'node' | 'failures'>
  #lock: Lock | undefined
  #isClosed = false

  constructor(cluster: Cluster, hasLoopback: boolean) {
    this.#cluster = cluster
    this.#seen = { hasLoopback, isLost: false }
  }

  async want(name: string): Promise<void> {
    const space = this.#cluster.lockspace(LOCKSPACE)
    while (!this.#isClosed) {
      this.#lock = await space.acquire(name, { mode: 'EX' }).catch(this.#onFailure)
      if (this.#lock !== undefined) break
      await delay(RETRY_MS)
    }
    if (this.#lock !== undefined) this.#seen = { ...this.#seen, grantedAt: now() }
    while (this.#checkLock()) await delay(CHECK_INTERVAL_MS)
  }

  async handleCommand({ kind }: RivalCommand): Promise<Observation> {
    this.#checkLock()
    if (kind === 'unlock') await this.#unlock()
    if (kind === 'close') await this.#close()
    const queue = kind === 'queue' ? { mastered: (await this.#cluster.locks()).length } : {}
    return { ...this.#seen, ...queue, node: this.#cluster.node, failures: this.#failures }
  }

  /** Returns whether the program considers its lock valid, and records the time if so. */
  #checkLock(): boolean {
    const lock = this.#lock
    if (lock === undefined) return false
    // Read the time first: a lock that is still valid afterwards was valid at that time too.
    const at = now()
    const isValid = lock.held || !lock.signal.aborted
    this.#seen = { ...this.#seen, ...(isValid ? { trustedUntil: at } : { isLost: true }) }
    return isValid
  }

  async #unlock(): Promise<void> {
    const lock = this.#lock
    this.#lock = undefined
    await lock?.unlock().catch(this.#onFailure)
  }

  async #close(): Promise<void> {
    this.#isClosed = true
    await this.#unlock()
    await this.#cluster.close()
  }

  readonly #onFailure = (error: unknown): undefined => void this.#failures.push(String(error))
}

async function main(settings: ConnectionSettings): Promise<void> {
  const hasLoopback = await isOnLoopback(settings)
  let attempt: Attempt | undefined
  const handleCommand = async (command: RivalCommand): Promise<void> => {
    if (command.kind === 'want') {
      attempt = new Attempt(await connectBy(settings), hasLoopback)
      void attempt.want(command.lock)
    }
    process.send?.((await attempt?.handleCommand(command)) ?? {})
  }
  process.on('message', (command: RivalCommand) => void handleCommand(command))
}

const { NEMESIS_CLIENT: settings } = process.env
if (settings !== undefined) await main(JSON.parse(settings) as ConnectionSettings)
