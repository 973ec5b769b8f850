/** A call of `acquire` or an adoption, from the call until its outcome, over however many attempts and sessions. */
import {
  type HandOverParams,
  isPlainTimeout,
  orphanNotReady,
  permitLabel,
  recipeLabels,
  reservationPrefix,
} from '@holdfast/lock-engine/internal'
import type { Instant } from '@holdfast/primitives'
import type { CompletionEvent, ResourceName } from '@holdfast/session'
import { setImmediate, setTimeout } from '@holdfast/transport/timers'
import { rejectAtCaller } from '../base/caller-stack.ts'
import { LockDeniedError, type LockSubject, SessionClosedError } from '../base/errors.ts'
import { type Name, nameOf, rangeOf } from '../base/name.ts'
import { outcomeError } from '../base/outcome-error.ts'
import { backoffMs, isNoNodeUp } from '../base/retry.ts'
import { timeoutClock } from '../base/timeout-clock.ts'
import { KeptLock } from '../lock/kept-locks.ts'
import { GrantedLock, type Lock } from '../lock/lock.ts'
import type { LockRecord } from '../lock/lock-record.ts'
import type { FirstCall } from '../lock/lock-record-parts.ts'
import type { AcquireOptions } from '../lock/request-options.ts'
import { INNER_TRY } from '../lock/traces.ts'
import { DESPITE_DRAIN } from '../manager/drain.ts'
import { WaitingCall } from '../manager/waiting-call.ts'
import { asDependencyOf, enclosingTask } from '../session/running-tasks.ts'
import type { Session } from '../session/session.ts'
import { explainBusy, WITHOUT_HOLDER } from '../session/who-has.ts'
import { firstCall, newLock, parentOf } from './first-call.ts'
import type { LockspaceContext } from './lockspace-context.ts'

/** Marks the options of a call that must stay in the primary session. */
export const IN_FIRST_SESSION: unique symbol = Symbol.for('holdfast.inFirstSession')

/** The adoption of a hand-over. `prepare` runs first, subject to the call's timeout and signal. */
export interface Redemption {
  readonly params: HandOverParams
  prepare(signal: AbortSignal | undefined): Promise<void>
}

const DEFAULTS = {
  request: { kind: 'request', notify: true, alone: true },
  adopt: { kind: 'adopt', notify: true, alone: false },
} as const

const RECIPE_LABELS: readonly unknown[] = Object.values(recipeLabels)
const DRAINING = {
  reason: 'asked',
  detail:
    'this program has called `close`, and takes no new work. If running work needs this call, wrap it in `asRunningWork`',
} as const

export class Acquisition extends WaitingCall<Lock> {
  readonly #context: LockspaceContext
  readonly #kind: FirstCall['kind']
  readonly #name: string
  readonly #options: AcquireOptions
  readonly #caller = enclosingTask()
  /** The lock of the attempt that is under way. */
  #lock: LockRecord | undefined
  #handOver: HandOverParams | undefined
  #retries = 0
  /** Until when this request may still be queued in a lost session, too. */
  #duplicateUntil: Instant | undefined

  /** Throws `TypeError` for a wrong name. */
  constructor(
    context: LockspaceContext,
    kind: FirstCall['kind'],
    name: Name,
    options: AcquireOptions,
  ) {
    super(context.manager, options)
    this.#context = context
    this.#kind = kind
    this.#name = nameOf(name)
    this.#options = copyOf(options)
  }

  start(redemption?: Redemption): Promise<Lock> {
    const outcome = this.wait(!this.#options.parent && !redemption)
    this.manager.tasks.noteCaller(this.resolve)
    const { drain, tasks } = this.manager
    if (drain.hasBegun && !tasks.isAtWork(this.#caller))
      this.onDrain(this.#send.bind(this, redemption, outcome))
    else this.#send(redemption, outcome)
    return outcome
  }

  #send(redemption: Redemption | undefined, outcome: Promise<Lock>): void {
    if (redemption === undefined) this.#submit()
    else this.#redeem(redemption, outcome)
  }

  /** Fails the call, unless running work needs it. The delay lets the caller reach its `await`. */
  onDrain(goOn?: () => void): void {
    setImmediate(async () => {
      if (await this.#isForRunningWork()) goOn?.()
      else this.failAtCaller(() => new SessionClosedError(DRAINING))
    })
  }

  async #isForRunningWork(): Promise<boolean> {
    const [{ drain, tasks }, { resolve }] = [this.manager, this]
    const { space, runsCallback } = this.#context
    const { label, owner = this.#context.owner } = this.#options
    if (resolve === undefined) return false
    if (tasks.isAtWork(this.#caller)) return true
    if (DESPITE_DRAIN in this.#options || (owner && drain.owners.has(owner))) return true
    const isOfRecipe = INNER_TRY in this.#options || RECIPE_LABELS.includes(label)
    if (!runsCallback && !isOfRecipe && drain.mayBeNested(this.#name, space)) return true
    // Web locks share their root, which hides who awaits it.
    if (!runsCallback && this.#options.mode === 'NL') return true
    return await asDependencyOf(resolve, () => tasks.blockedBy(resolve).proven.length > 0)
  }

  #redeem({ params, prepare }: Redemption, outcome: Promise<Lock>): void {
    const ending = new AbortController()
    this.#handOver = params
    outcome.catch((error: unknown) => ending.abort(error))
    prepare(ending.signal).then(
      () => this.#submit(),
      (error: unknown) => this.fail(error),
    )
  }

  protected subject(): LockSubject {
    const resource = { space: this.#context.space, name: this.#name }
    return { resource, mode: this.#options.mode ?? 'EX' }
  }

  /** A child lock cannot wait for a chunk, because the unlock of its parent may follow. */
  protected override failInChunk(error: unknown): void {
    if (this.#lock && this.#options.parent) this.fail(error)
    else super.failInChunk(error)
  }

  #submit(): void {
    if (!this.resolve) return
    try {
      const parent = parentOf(this.#context, this.#options.parent)
      // A lost parent takes the locks below it with it, so no lock can be granted there.
      parent?.assertUsable()
      const unbound = this.#retries > 0 ? 'repeated' : 'new'
      const lane = parent ? 'bound' : unbound
      if (this.manager.takeTurn(lane)) this.begin()
      else this.noted = this.manager.note(this, lane)
    } catch (error) {
      this.fail(error)
    }
  }

  /** While no node is up, the call waits until its timeout or abort. */
  onNoSession(error: unknown): void {
    const { noQueue, signal, timeoutMs } = this.#options
    if (isNoNodeUp(error) && (noQueue !== true || (signal ?? timeoutMs) !== undefined)) return
    this.failInChunk(error)
  }

  begin(): void {
    const context = this.#context
    try {
      this.#options.signal?.throwIfAborted()
      // The lockspace may have been left meanwhile, or have failed to open in a new session.
      context.assertOpen?.()
      const options = this.#optionsForNode()
      const resource = { space: context.space, name: this.#name }
      const lock = newLock(context, this.#session(resource), resource, options)
      const call = firstCall(context, lock, options, DEFAULTS[this.#kind])
      this.manager.machine.scheduler.onAdmitted(call.call)
      const kept = options.keep === true ? new KeptLock(context.manager.kept, lock) : undefined
      this.#lock = lock
      lock.begin(call, (completion) => this.#settle(lock, completion, kept), kept, this.resolve)
    } catch (error) {
      this.fail(error)
    }
  }

  /** The node gets the time that is left. An adoption never queues there, so it needs none. */
  #optionsForNode(): AcquireOptions {
    const isAsGiven = this.#kind === 'request' && !this.noted && !this.isOneAttempt
    if (this.deadline === undefined || isAsGiven) return this.#options
    const { timeoutMs, ...others } = this.#options
    if (this.#kind === 'adopt') return others
    if (this.isOneAttempt) return { ...others, noQueue: true }
    return isPlainTimeout(timeoutMs) ? { ...others, timeoutMs: this.leftMs } : this.#options
  }

  /** Locks with an owner, persistent locks, and locks of an open lockspace stay in the primary session. */
  #session(resource: ResourceName): Session {
    const { manager, space, owner } = this.#context
    const options = this.#options
    const isPlain =
      (owner ?? options.owner ?? options.parent) === undefined && options.persistent !== true
    const isNew = this.#kind === 'request' && this.#retries === 0
    const mayRoute =
      isPlain && isNew && !(IN_FIRST_SESSION in options) && !manager.openSpaces.has(space)
    return (
      (mayRoute ? manager.route(resource) : undefined) ??
      parentOf(this.#context, options.parent)?.home ??
      manager.last()
    )
  }

  /** Rejects without waiting for the node. If the node still grants the lock, the client gives it back. */
  protected override reject(rejection: Promise<never>): void {
    super.reject(rejection)
    const handOver = this.#handOver
    // A reservation outlasts the grant, so nothing has to be put back.
    if (handOver?.id.startsWith(reservationPrefix)) void this.#lock?.unlock()
    else if (this.#kind === 'adopt')
      void this.#lock?.unlock({ orphan: true, ...(handOver && { handOver }) })
    // The program may unlock the parent next. The node must have the unlock of this lock by then.
    else if (this.#lock?.parentNumber !== undefined) void this.#lock.unlock()
    else void this.#lock?.cancel()
  }

  #settle(lock: LockRecord, completion: CompletionEvent, kept: KeptLock | undefined): void {
    const { signal } = this.#options
    // The abort may still wait for its chunk.
    if (signal?.aborted) this.fail(signal.reason)
    this.#lock = undefined
    if (completion.outcome !== 'granted') {
      if (this.resolve && !this.#retry(lock.home, completion)) this.#onFailed(lock, completion)
      return
    }
    kept?.granted(completion.token)
    const granted = new GrantedLock(lock)
    if (this.resolve) this.end(granted)
    // `reject` has already unlocked an adopted lock, and a lock below another one.
    else if (this.#kind === 'request' && lock.parentNumber === undefined) granted.release()
  }

  /** Returns false when the outcome is final. */
  #retry({ ended, opened }: Session, { outcome, code, reason }: CompletionEvent): boolean {
    const isLost = outcome === 'lost' && ended !== undefined && ended.reason !== 'asked'
    // The session granted nothing, so another one can safely ask again.
    const isForNext = code === 'leaving' ? this.#options.parent === undefined : isLost
    // A node ends a silent session after one lease. The second lease is for freeing its locks.
    if (isLost) this.#duplicateUntil = timeoutClock.now() + 2 * opened.leaseMs
    // A request and its duplicate have one owner. So they form a cycle with any request that is queued between them.
    const mayBeFalse =
      outcome === 'deadlock' && timeoutClock.now() < (this.#duplicateUntil ?? -Infinity)
    this.#retries += 1
    if (mayBeFalse || (isForNext && this.manager.reconnect)) this.#submit()
    else if (reason === orphanNotReady)
      setTimeout(() => this.#submit(), backoffMs(5, this.#retries - 1, 5))
    else return false
    return true
  }

  #onFailed(lock: LockRecord, completion: CompletionEvent): void {
    const isTimeUp = this.isOneAttempt && this.#kind === 'request' && !this.#options.noQueue
    const outcome = isTimeUp && completion.outcome === 'denied' ? 'timed-out' : completion.outcome
    if (outcome === 'denied' && this.#kind === 'adopt') {
      this.fail(new LockDeniedError(lock.subject(), 'each orphan of that name has another mode'))
    } else if (
      outcome === 'timed-out' ||
      (outcome === 'denied' && !(WITHOUT_HOLDER in this.#options))
    ) {
      const { label, anyOrder } = this.#options
      // A permit request waits for the holders of all units.
      const range = label === permitLabel ? undefined : this.#options.range
      const { resource, lastMode: mode, owner, home: session } = lock
      const { resolve } = this
      // Neither the timeout nor the signal may replace this outcome.
      this.resolve = undefined
      this.manager.watcher.remove(this)
      explainBusy(outcome, { resource, mode, range, anyOrder, owner, session }, (createError) =>
        resolve?.(rejectAtCaller(createError)),
      )
    } else
      this.failAtCaller(outcomeError.bind(undefined, lock.subject(), completion, lock.home.ended))
  }
}

/** The program may change its options while the call waits. */
function copyOf(options: AcquireOptions): AcquireOptions {
  const copy: Record<string, unknown> = { ...options }
  if (options.range !== undefined) copy['range'] = rangeOf(options.range)
  return copy
}
