/**
 * Delays the session's messages that would end its lease early.
 *
 * Invariant (A3): no node frees a lock while the program may still rely on it. A node keeps the locks until
 * the lease expires, unless it receives one of three messages, so the gate holds these back:
 *
 *     give-up   frees a revoked lock             until the program relies on no lost lock
 *     close     frees all locks                  the same
 *     confirm   frees what the ledger lacks      the same, and until no deadline outlasts the lease
 *
 * A recipe unlocks its other locks when it has lost one, so its `release` waits as `give-up` does.
 *
 * Without the gate: a lock is revoked while the program is paused, `give-up` frees it, and another program
 * gets it. The first one resumes before its deadline, has not yet read `lost`, and writes.
 *
 * To a node the delay looks like a slow network. Later calls keep their order, but pings overtake them to
 * keep the session alive.
 *
 * A program also relies on a lost `scoped` lock until its work has ended, for one lease at most. Its other
 * calls overtake a `give-up` that waits for this, because the work may need them in order to end.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import type { Sublease } from './sublease.ts'
import type { GatedCommand, ProgramLock } from './types.ts'

/** The longest session lease. */
const WORK_MS: Millis = 10_000
const NEVER: Instant = Number.NEGATIVE_INFINITY

/** Work that still runs under a lost lock. */
interface Work {
  /** The session's ids for the lock. */
  readonly numbers: readonly number[]
  readonly until: Instant
}

export class Gate<Port> {
  readonly #sublease: Sublease
  readonly #pass: (command: GatedCommand<Port>) => void
  readonly #held = new Map<Port | 'recipes' | GatedCommand<Port>, GatedCommand<Port>[]>()
  /** By the program's lock ids. */
  readonly #work = new Map<number, Work>()

  constructor(sublease: Sublease, pass: (command: GatedCommand<Port>) => void) {
    this.#sublease = sublease
    this.#pass = pass
  }

  get isEmpty(): boolean {
    return this.#held.size === 0
  }

  /** Until when the program may rely on any lost lock. */
  get reliedUntil(): Instant {
    return Math.max(this.#sublease.doubtUntil, latestOf([...this.#work.values()]))
  }

  /** Call this when a lock with running work is lost. */
  awaitWork({ own }: ProgramLock, numbers: readonly number[], now: Instant): void {
    this.#work.set(own, { numbers, until: now + WORK_MS })
  }

  /** Without a lock id, all work has ended. */
  onWorkEnded(own?: number): void {
    if (own === undefined) this.#work.clear()
    else this.#work.delete(own)
  }

  put(command: GatedCommand<Port>, now: Instant): void {
    const lane = command.kind === 'release' ? 'recipes' : command.port
    const key = now < this.#workUntil(command) ? command : lane
    const queue = this.#held.get(key)
    if (command.kind === 'send' && command.call.kind === 'ping') this.#pass(command)
    else if (queue !== undefined) queue.push(command)
    else if (now >= this.#dueAt(command)) this.#pass(command)
    else this.#held.set(key, [command])
  }

  /** Forwards all held commands that are due. */
  release(now: Instant): void {
    for (const [key, queue] of [...this.#held]) {
      if (now < this.#dueAt(queue[0])) continue
      this.#held.delete(key)
      for (const command of queue) this.put(command, now)
    }
  }

  deadline(): Instant | undefined {
    if (this.isEmpty) return undefined
    return Math.min(...[...this.#held.values()].map(([command]) => this.#dueAt(command)))
  }

  /** Until when a command that frees particular locks waits for their work. */
  #workUntil(command: GatedCommand<Port>): Instant {
    if (command.kind === 'release') return this.#work.get(command.lock.own)?.until ?? NEVER
    if (command.kind !== 'send' || command.call.kind !== 'give-up') return NEVER
    const { locks } = command.call
    const all = [...this.#work.values()]
    return latestOf(all.filter(({ numbers }) => numbers.some((one) => locks.includes(one))))
  }

  #dueAt(command: GatedCommand<Port> | undefined): Instant {
    if (command === undefined) return NEVER
    const kind = command.kind === 'send' ? command.call.kind : command.kind
    const { doubtUntil, staleUntil, trustedUntil } = this.#sublease
    if (kind === 'give-up' || kind === 'release')
      return Math.max(doubtUntil, this.#workUntil(command))
    if (kind === 'close') return this.reliedUntil
    if (kind !== 'confirm') return NEVER
    return Math.max(this.reliedUntil, staleUntil > trustedUntil ? staleUntil : NEVER)
  }
}

function latestOf(all: readonly Work[]): Instant {
  return all.reduce((latest, { until }) => Math.max(latest, until), NEVER)
}
