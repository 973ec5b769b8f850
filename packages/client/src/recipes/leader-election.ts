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
import { assertNoOptions, isShape, option } from '@holdfast/primitives/internal'
import { waitByTimer } from '@holdfast/transport/internal'
import { checkedOptions, isSignal, isTimeLeft } from '../base/check-options.ts'
import { LockLostError, SessionClosedError } from '../base/errors.ts'
import { type Name, nameOf } from '../base/name.ts'
import {
  abortWith,
  isWaitOptions,
  offAbort,
  onAbort,
  untilAbort,
  type WaitOptions,
} from '../base/waiting.ts'
import { lossOf, resultUnlessLost } from '../lock/body.ts'
import { type LockspaceDefaults, withDefaults } from '../lock/defaults.ts'
import type { Lock } from '../lock/lock.ts'
import type { ValueType } from '../lock/values.ts'
import { type Lockspace, NamedLockspace } from '../lockspace/lockspace.ts'
import { DESPITE_DRAIN } from '../manager/drain.ts'
import type { SessionManager } from '../manager/session-manager.ts'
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
  /**
   * Aborts before another program can lead, also when `body` has returned or thrown. It also aborts at any `close`, and
   * with `stopOnAbort` with the caller's signal.
   */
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
   * Waits until this program is the leader, and runs `body`. After a lost term it waits until `body` has ended, and
   * campaigns again. When `body` returns or throws within its term, the program resigns, and the call settles likewise.
   *
   * `close` stops the call, which then resolves with the result of `body`, or with `undefined`. A call after `close`
   * rejects. `signal` and `reconnect: false` prevent further campaigns, and `timeoutMs` limits each one.
   */
  lead<Result>(
    about: string,
    body: (term: Term) => Result | PromiseLike<Result>,
    options?: LeadOptions,
  ): Promise<Result | undefined>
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
  ): Promise<Result | undefined>
} & Election {
  nameOf(name)
  // biome-ignore lint/complexity/noArguments: the signature has no options
  assertNoOptions(arguments[2], 'leaderElection')
  return new LockElection(lockspace, name)
}

const label = recipeLabels.election

const ABOUT_BYTES_MAX = 980
const VALUE_BYTES_MAX = 1_024

/** JSON, which all releases read. If escapes make that too long, the token and the bare text, with a space between. */
const termValue: ValueType<Leader> = {
  of({ token, about }) {
    const asJson = Buffer.from(JSON.stringify({ token: String(token), about }))
    return Uint8Array.from(
      asJson.length <= VALUE_BYTES_MAX ? asJson : Buffer.from(`${token} ${about}`),
    )
  },
  from(bytes) {
    const text = new TextDecoder('utf-8', { fatal: true }).decode(bytes)
    const { token, about } = /^(?<token>\d+) (?<about>.*)$/s.exec(text)?.groups ?? JSON.parse(text)
    return { token: BigInt(token), about }
  },
}

type TermBody<Result> = (term: Term) => Result | PromiseLike<Result>

interface Campaign<Result> {
  readonly about: string
  readonly body: TermBody<Result>
  readonly options: LeadOptions
  /** Called when the term is lost, and its body has ended. */
  readonly onLoss?: () => void
}

/** One campaign and its term. Rejects with the error of `body`, and with `LockLostError` when the term ended first. */
export async function leadOneTerm<Result>(
  lockspace: Lockspace,
  name: Name,
  { about, body, options, onLoss }: Campaign<Result>,
): Promise<Result> {
  if (typeof about !== 'string') throw new TypeError('`about` must be a text, such as an address')
  const size = Buffer.byteLength(about)
  if (size > ABOUT_BYTES_MAX)
    throw new RangeError(`\`about\` has at most ${ABOUT_BYTES_MAX} bytes, this one ${size}`)
  const { stopOnAbort = false, ...limits } = options
  const asked = { ...limits, mode: 'PW', useValue: true, label } as const
  await using lock = await acquireNested(lockspace, name, asked)
  const token = lock.token as bigint
  const drain = NamedLockspace.contextOf(lockspace)?.manager.drain
  const shutdowns = [stopOnAbort ? options.signal : undefined, drain?.signal]
  const end = abortWith(new AbortController(), lock.signal)
  const stop = (): void => end.abort(shutdowns.find((one) => one?.aborted)?.reason)
  for (const shutdown of shutdowns) onAbort(shutdown, stop)
  try {
    await announce(lock, termValue.of({ token, about }))
    lock.signal.throwIfAborted()
    for (const shutdown of shutdowns) shutdown?.throwIfAborted()
    const term = { token, about, signal: end.signal, assertLeading: () => lock.assertHeld() }
    return resultUnlessLost(await runInsideRecipe(lockspace, [lock], () => body(term)), lock)
  } catch (error) {
    if (lossOf(lock)) onLoss?.()
    throw error
  } finally {
    for (const shutdown of shutdowns) offAbort(shutdown, stop)
    // The value stays while a program follows. It must not name a leader that has gone.
    await lock.unlock({ invalidate: true }).catch(() => undefined)
  }
}

/** True if the error only passes on the end of a term or of the session, as an `AbortError` does. */
function isEnd(error: unknown): boolean {
  const { name, cause } = Object(error)
  const isOurs = (one: unknown): boolean => LockLostError.is(one) || SessionClosedError.is(one)
  return isOurs(error) || isOurs(cause) || name === 'AbortError' || name === 'CanceledError'
}

class LockElection implements Election {
  readonly #lockspace: Lockspace
  readonly #name: Name
  readonly #defaults: LockspaceDefaults | undefined
  readonly #manager: SessionManager | undefined

  constructor(lockspace: Lockspace, name: Name) {
    const [plain, defaults] = NamedLockspace.splitDefaults(lockspace)
    this.#lockspace = plain
    this.#defaults = defaults
    this.#name = name
    this.#manager = NamedLockspace.contextOf(lockspace)?.manager
  }

  lead<Result>(
    about: string,
    first: LeadOptions | ((term: Term) => Result | PromiseLike<Result>),
    second?: typeof first,
  ): Promise<Result | undefined> {
    return watchCall(() => this.#lead(about, ...bodyAndOptions('lead', first, second)))
  }

  /** Invariant: a campaign begins only when the body of the last term has ended. */
  async #lead<Result>(
    about: string,
    body: TermBody<Result>,
    given: LeadOptions = {},
  ): Promise<Result | undefined> {
    const options = checkedOptions(isLeadOptions, given, 'an election')
    // A call after `close` must reject, or a loop around it would spin.
    const wasOpen = !this.#isClosing
    for (;;) {
      let isLost = false
      const onLoss = (): void => {
        isLost = true
      }
      try {
        return await leadOneTerm(this.#lockspace, this.#name, { about, body, options, onLoss })
      } catch (error) {
        if (wasOpen && this.#isClosing && isEnd(error)) return undefined
        const isOver = this.#isClosing || this.#manager?.reconnect === false
        if (!isLost || isOver || options.signal?.aborted) throw error
        // A body may fail in any way once its term is lost, as when its database refuses the token.
        if (!isEnd(error)) this.#manager?.onCallbackError(error)
      }
    }
  }

  get #isClosing(): boolean {
    const drain = this.#manager?.drain
    return drain !== undefined && (drain.hasBegun || drain.isOver)
  }

  async leader(options: FollowOptions = {}): Promise<Leader | undefined> {
    const own = checkedOptions<WaitOptions>(isWaitOptions, options, 'an election')
    await using lock = await this.#lockAsFollower(withDefaults(own, this.#defaults, ['timeoutMs']))
    return leaderIn(lock)
  }

  async *follow(options: FollowOptions = {}): AsyncGenerator<Leader, void> {
    for (let last: bigint | undefined; ;) {
      await using lock = await this.#lockAsFollower(options)
      const leader = leaderIn(lock)
      if (leader !== undefined && leader.token !== last) yield leader
      last = leader?.token ?? last
      // A new leader notifies its followers.
      await untilAbort([lock.signal, options.signal], (end) => lock.onBlocking(() => end()))
    }
  }

  async *watch(options: FollowOptions = {}): AsyncGenerator<Leader | undefined, void> {
    for (let last: bigint | undefined | 'nothing yet' = 'nothing yet'; ;) {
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
    // The polls of `watch` must not keep the process alive after `close`.
    const goesOn = !this.#manager?.drain.isUnrefed && { [DESPITE_DRAIN]: true }
    const lock = await this.#lockspace.acquire(this.#name, { ...asked, ...goesOn })
    this.#manager?.drain.ignored.add(lock.handle)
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
  return reading.state === 'valid' ? reading.value : undefined
}
