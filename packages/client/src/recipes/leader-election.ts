/**
 * Elects one program as the leader, and tells the others which one it is.
 *
 *     const election = leaderElection(lockspace, 'scheduler')
 *     await election.lead('http://10.0.0.7:8080', ({ token, signal }) => schedule(token, signal))
 *     const leader = await election.leader() // { token: 17n, about: 'http://10.0.0.7:8080' }
 *
 * The leader has the lock in PW, and writes its term into the value block. Followers read that value in NL or
 * CR, which the leader's lock allows.
 */
import { recipeLabels } from '@holdfast/lock-engine/internal'
import { isShape, option } from '@holdfast/primitives/internal'
import { waitByTimer } from '@holdfast/transport/internal'
import { checkedOptions, isSignal, isTimeLeft } from '../base/check-options.ts'
import type { Name } from '../base/name.ts'
import {
  abortWith,
  isWaitOptions,
  offAbort,
  onAbort,
  untilAbort,
  type WaitOptions,
} from '../base/waiting.ts'
import type { Lock } from '../lock/lock.ts'
import { json } from '../lock/values.ts'
import { type Lockspace, NamedLockspace } from '../lockspace/lockspace.ts'
import { DESPITE_DRAIN, type Drain } from '../manager/drain.ts'
import { watchCall } from '../session/running-tasks.ts'
import { bodyAndOptions } from './arguments.ts'
import { acquireNested, runInsideRecipe } from './nested-calls.ts'

/** The current leader. */
export interface Leader {
  /** The number of the term, which rises from leader to leader. It is a fencing token. */
  readonly token: bigint
  /** The leader's text about itself, such as an address. At most 980 bytes. */
  readonly about: string
}

/** The time during which this program leads. */
export interface Term extends Leader {
  /** Aborts when the term has ended, before another program can lead. Also at `close({ drainMs })`, and with `stopOnAbort` with the caller's signal. */
  readonly signal: AbortSignal
  /** Throws `LockLostError` unless this program leads at this moment. */
  assertLeading(): void
}

/** How long a program waits to lead, and when it stops. */
export interface LeadOptions extends WaitOptions {
  /**
   * Passes an abort of `signal` on to `term.signal`, as for a shutdown. The program leads until `body` has ended.
   * Default false: `signal` ends only the wait.
   */
  readonly stopOnAbort?: boolean
}

const isLeadOptions = isShape<LeadOptions>(
  {},
  {
    signal: isSignal,
    timeoutMs: isTimeLeft,
    noDeadlockWait: option.flag,
    stopOnAbort: option.flag,
  },
)

/**
 * The polling interval of `watch`, in ms. A follower that waited for the lock instead could delay the next
 * leader.
 */
const WATCH_MS = 500

/** A signal that ends the wait. */
export type FollowOptions = Pick<WaitOptions, 'signal' | 'noDeadlockWait'>

/** An election among all programs that use the same lockspace and name. */
export interface Election {
  /**
   * Waits until this program is the leader, and runs `body`. The program stops leading when `body` has ended.
   * Rejects with the error of `body`, and with `LockLostError` when the term ended first.
   */
  lead<Result>(
    about: string,
    body: (term: Term) => Result | PromiseLike<Result>,
    options?: LeadOptions,
  ): Promise<Result>
  /** The current leader; `undefined` while there is none. Does not wait for one. */
  leader(options?: FollowOptions): Promise<Leader | undefined>
  /**
   * Yields the current leader, and then each new one. Ends when the caller leaves the loop. Rejects when the
   * signal aborts.
   */
  follow(options?: FollowOptions): AsyncIterable<Leader>
  /** As `follow`, and gives `undefined` when there is no leader: at the beginning, and within a second after a term. */
  watch(options?: FollowOptions): AsyncIterable<Leader | undefined>
}

/** Gives access to the election of that name. Takes no lock before one of its methods is called. */
export function leaderElection(
  lockspace: Lockspace,
  name: Name,
): {
  lead<Result>(
    about: string,
    options: LeadOptions,
    body: (term: Term) => Result | PromiseLike<Result>,
  ): Promise<Result>
} & Election {
  return new LockElection(lockspace, name)
}

const label = recipeLabels.election

/** JSON has no `bigint`. */
const termValue = json((value) => value as Record<keyof Leader, string>)

class LockElection implements Election {
  readonly #lockspace: Lockspace
  readonly #name: Name
  readonly #drain: Drain | undefined

  constructor(lockspace: Lockspace, name: Name) {
    this.#lockspace = lockspace
    this.#name = name
    this.#drain = NamedLockspace.contextOf(lockspace)?.manager.drain
  }

  lead<Result>(
    about: string,
    first: LeadOptions | ((term: Term) => Result | PromiseLike<Result>),
    second?: typeof first,
  ): Promise<Result> {
    return watchCall(() => this.#lead(about, ...bodyAndOptions('lead', first, second)))
  }

  async #lead<Result>(
    about: string,
    body: (term: Term) => Result | PromiseLike<Result>,
    given: LeadOptions = {},
  ): Promise<Result> {
    const options = checkedOptions(isLeadOptions, given, 'an election')
    // A text that is too long is refused now, and not after the wait.
    termValue.of({ token: String(2n ** 64n), about })
    const { stopOnAbort = false, ...limits } = options
    const asked = { ...limits, mode: 'PW', useValue: true, label } as const
    await using lock = await acquireNested(this.#lockspace, this.#name, asked)
    const token = lock.token as bigint
    const shutdowns = [stopOnAbort ? options.signal : undefined, this.#drain?.signal]
    const end = abortWith(new AbortController(), lock.signal)
    const stop = (): void => end.abort(shutdowns.find((one) => one?.aborted)?.reason)
    const { signal } = end
    for (const shutdown of shutdowns) onAbort(shutdown, stop)
    try {
      await announce(lock, termValue.of({ token: String(token), about }))
      lock.signal.throwIfAborted()
      for (const shutdown of shutdowns) shutdown?.throwIfAborted()
      const term = { token, about, signal, assertLeading: () => lock.assertHeld() }
      const result = await runInsideRecipe(this.#lockspace, [lock], () => body(term))
      lock.assertHeld()
      return result
    } finally {
      for (const shutdown of shutdowns) offAbort(shutdown, stop)
      // The value stays while a program follows. It must not name a leader that has gone.
      await lock.unlock({ invalidate: true }).catch(() => undefined)
    }
  }

  async leader(options: FollowOptions = {}): Promise<Leader | undefined> {
    await using lock = await this.#lockAsFollower(options)
    return leaderIn(lock)
  }

  async *follow(options: FollowOptions = {}): AsyncGenerator<Leader, void> {
    for (let last: bigint | undefined; ; ) {
      await using lock = await this.#lockAsFollower(options)
      const leader = leaderIn(lock)
      if (leader !== undefined && leader.token !== last) yield leader
      last = leader?.token ?? last
      // A new leader notifies its followers.
      await untilAbort([lock.signal, options.signal], (end) => lock.onBlocking(() => end()))
    }
  }

  async *watch(options: FollowOptions = {}): AsyncGenerator<Leader | undefined, void> {
    for (let last: bigint | undefined | 'nothing yet' = 'nothing yet'; ; ) {
      await using lock = await this.#lockAsFollower(options)
      const leader = leaderIn(lock)
      if (leader?.token !== last) yield leader
      last = leader?.token
      // A leader that dies notifies nobody.
      await untilAbort([lock.signal, options.signal], (end) => {
        const stops = [lock.onBlocking(() => end()), leader && waitByTimer(WATCH_MS, end)]
        return () => {
          for (const stop of stops) stop?.()
        }
      })
    }
  }

  /** `anyOrder` bypasses the candidates in the queue. */
  async #lockAsFollower(given: FollowOptions): Promise<Lock> {
    const options = checkedOptions(isWaitOptions, given, 'an election')
    const asked = { ...options, mode: 'CR', anyOrder: true, useValue: true, label } as const
    const lock = await this.#lockspace.acquire(this.#name, {
      ...asked,
      ...{ [DESPITE_DRAIN]: true },
    })
    this.#drain?.ignored.add(lock.handle)
    return lock
  }
}

/** Writes the term, and then notifies the followers. */
async function announce(lock: Lock, value: Uint8Array): Promise<void> {
  await lock.convert('PW', { value })
  // EX conflicts with the CR locks of all followers. So the followers are notified, and read the value again.
  await lock.handle.convert('EX', { noQueue: true, tellHolders: true })
  // Without followers EX is granted.
  await lock.convert('PW', { value })
}

function leaderIn(lock: Lock): Leader | undefined {
  const reading = lock.read(termValue)
  if (reading.state !== 'valid') return undefined
  const { token, about } = reading.value
  return { token: BigInt(token), about }
}
