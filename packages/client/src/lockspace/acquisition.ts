/** A call of `acquire` or an adoption, from the call until its outcome, over however many attempts and sessions. */
import {
  type HandOverParams,
  isPlainTimeout,
  orphanNotReady,
  reservationPrefix,
} from '@holdfast/lock-engine/internal'
import type { Instant } from '@holdfast/primitives'
import type { CompletionEvent, ResourceName } from '@holdfast/session'
import type { Noted } from '@holdfast/session/internal'
import { setTimeout } from '@holdfast/transport/timers'
import { TIME_IS_UP } from '../base/deadline.ts'
import { LockDeniedError, LockTimeoutError } from '../base/errors.ts'
import { type Name, nameOf, rangeOf } from '../base/name.ts'
import { offAbort, onAbort } from '../base/on-abort.ts'
import { outcomeError } from '../base/outcome-error.ts'
import { backoffMs, isNoNodeUp } from '../base/retry.ts'
import { timeoutClock } from '../base/timeout-clock.ts'
import { KeptLock } from '../lock/kept-locks.ts'
import { GrantedLock, type Lock } from '../lock/lock.ts'
import type { LockRecord } from '../lock/lock-record.ts'
import type { AcquireOptions } from '../lock/request-options.ts'
import type { TimedCall } from '../manager/lazy-timeouts.ts'
import { endOverdue } from '../manager/overdue.ts'
import type { Request } from '../manager/session-manager.ts'
import type { Session } from '../session/session.ts'
import { busyError, WITHOUT_HOLDER } from '../session/who-has.ts'
import { firstCall, newLock, parentOf, type WantedLock } from './first-call.ts'
import type { LockspaceContext } from './lockspace-context.ts'

/** Marks the options of a call that must stay in the primary session. */
export const IN_FIRST_SESSION: unique symbol = Symbol('in the first session')

/** The adoption of a hand-over. `prepare` runs first, subject to the call's timeout and signal. */
export interface Redemption {
  readonly params: HandOverParams
  prepare(signal: AbortSignal | undefined): Promise<void>
}

export class Acquisition implements Request, TimedCall {
  before: TimedCall | undefined
  behind: TimedCall | undefined
  slot: TimedCall['slot']
  deadline: Instant = 0
  readonly #context: LockspaceContext
  readonly #kind: WantedLock['kind']
  readonly #resource: ResourceName
  readonly #options: AcquireOptions
  /** It also rejects, which saves a function for each call that waits. */
  #resolve: ((outcome: Lock | Promise<never>) => void) | undefined
  #noted: Noted<Request> | undefined
  /** The lock of the attempt that is under way. */
  #lock: LockRecord | undefined
  #handOver: HandOverParams | undefined
  #isOver = false
  #retries = 0
  /** Until when this request may still be queued in a lost session, too. */
  #duplicateUntil: Instant | undefined

  /** Throws `TypeError` for a wrong name. */
  constructor(
    context: LockspaceContext,
    kind: WantedLock['kind'],
    name: Name,
    options: AcquireOptions,
  ) {
    this.#context = context
    this.#kind = kind
    this.#resource = { space: context.space, name: nameOf(name) }
    this.#options = copyOf(options)
  }

  start(redemption?: Redemption): Promise<Lock> {
    const outcome = new Promise<Lock>((resolve) => {
      this.#resolve = resolve
    })
    const { signal, timeoutMs, parent } = this.#options
    if (signal && (parent || redemption || !this.#context.manager.pollsSignals()))
      onAbort(signal, this)
    if (timeoutMs !== undefined) {
      this.deadline = timeoutClock.now() + Number(timeoutMs)
      this.#context.manager.lazyTimeouts.add(this)
    }
    if (redemption === undefined) this.#submit()
    else this.#redeem(redemption, outcome)
    return outcome
  }

  #redeem({ params, prepare }: Redemption, outcome: Promise<Lock>): void {
    const ending = new AbortController()
    this.#handOver = params
    outcome.catch((error: unknown) => ending.abort(error))
    prepare(ending.signal).then(
      () => this.#submit(),
      (error: unknown) => this.#fail(error),
    )
  }

  checkSignal(listens = false): boolean {
    const { signal } = this.#options
    if (this.#isOver || signal === undefined) return false
    if (signal.aborted) this.handleEvent()
    else if (listens) onAbort(signal, this)
    return !signal.aborted && !listens
  }

  /** The signal has aborted. */
  handleEvent(): void {
    this.#failInChunk(this.#options.signal?.reason)
  }

  /** For a cause that may end a whole burst. A child lock cannot wait, because the unlock of its parent may follow. */
  #failInChunk(error: unknown): void {
    const { machine, chunks } = this.#context.manager
    if (this.#noted) machine.backlog.remove(this.#noted)
    if (this.#lock && this.#options.parent) this.#fail(error)
    else chunks.run(() => this.#fail(error))
  }

  /** The node enforces the timeout only while it can grant, and has the call. */
  onTimeout(): void {
    endOverdue(this.#context.manager, (reason) => {
      const subject = { resource: this.#resource, mode: this.#options.mode ?? 'EX' }
      if (!this.#isOver) this.#fail(new LockTimeoutError(subject, reason))
    })
  }

  #submit(): void {
    if (this.#isOver) return
    try {
      const parent = parentOf(this.#context, this.#options.parent)
      // A lost parent takes the locks below it with it, so no lock can be granted there.
      parent?.assertHeld()
      const kind = this.#retries > 0 ? 'repeated' : 'new'
      this.#noted = this.#context.manager.submit(this, parent ? 'bound' : kind)
    } catch (error) {
      this.#fail(error)
    }
  }

  /** While no node is up, the call waits until its timeout or abort. */
  onNoSession(error: unknown): void {
    const { noQueue, signal, timeoutMs } = this.#options
    if (isNoNodeUp(error) && (noQueue !== true || (signal ?? timeoutMs) !== undefined)) return
    this.#failInChunk(error)
  }

  begin(): void {
    const [context, kind, resource] = [this.#context, this.#kind, this.#resource]
    try {
      this.#options.signal?.throwIfAborted()
      // The lockspace may have been left meanwhile, or have failed to open in a new session.
      context.assertOpen?.()
      const options = this.#optionsForNode()
      const wanted = { kind, resource, options, notify: true, alone: kind === 'request' }
      const lock = newLock(context, this.#session(), wanted)
      const call = firstCall(context, lock, wanted)
      const kept = options.keep === true ? new KeptLock(context.manager.kept, lock) : undefined
      this.#lock = lock
      lock.begin(call, (completion) => this.#settle(lock, completion, kept), kept)
    } catch (error) {
      this.#fail(error)
    }
  }

  /** The node gets the time that is left. An adoption never queues there, so it needs none. */
  #optionsForNode(): AcquireOptions {
    if (this.slot === undefined || (this.#kind === 'request' && !this.#noted)) return this.#options
    const { timeoutMs, ...others } = this.#options
    if (this.#kind === 'adopt') return others
    if (!isPlainTimeout(timeoutMs)) return this.#options
    const leftMs = Math.round(this.deadline - timeoutClock.now())
    return { ...others, timeoutMs: Math.max(TIME_IS_UP, leftMs) }
  }

  /** Locks with an owner, persistent locks, and locks of an open lockspace stay in the primary session. */
  #session(): Session {
    const { manager, space, owner } = this.#context
    const options = this.#options
    const isPlain =
      (owner ?? options.owner ?? options.parent) === undefined && options.persistent !== true
    const isNew = this.#kind === 'request' && this.#retries === 0
    const mayRoute =
      isPlain && isNew && !(IN_FIRST_SESSION in options) && !manager.openSpaces.has(space)
    return (
      (mayRoute ? manager.route(this.#resource) : parentOf(this.#context, options.parent)?.home) ??
      manager.last()
    )
  }

  #end(): void {
    const { machine, lazyTimeouts } = this.#context.manager
    this.#isOver = true
    if (this.#options.signal) offAbort(this.#options.signal, this)
    if (this.#noted) machine.backlog.remove(this.#noted)
    if (this.slot) lazyTimeouts.remove(this)
  }

  /** Rejects without waiting for the node. If the node still grants the lock, the client gives it back. */
  #fail(error: unknown): void {
    if (this.#isOver) return
    this.#end()
    this.#resolve?.(Promise.reject(error))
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
    if (signal?.aborted) this.#fail(signal.reason)
    this.#lock = undefined
    if (completion.outcome !== 'granted') {
      if (!this.#isOver && !this.#retry(lock.home, completion)) this.#reject(lock, completion)
      return
    }
    kept?.granted(completion.token)
    const granted = new GrantedLock(lock)
    if (!this.#isOver) {
      this.#end()
      this.#resolve?.(granted)
    }
    // `fail` has already unlocked an adopted lock, and a lock below another one.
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
    if (mayBeFalse || (isForNext && this.#context.manager.reconnect)) this.#submit()
    else if (reason === orphanNotReady)
      setTimeout(() => this.#submit(), backoffMs(5, this.#retries - 1, 5))
    else return false
    return true
  }

  #reject(lock: LockRecord, completion: CompletionEvent): void {
    const { outcome } = completion
    const reject = (error: Error): void => this.#resolve?.(Promise.reject(error))
    this.#end()
    if (outcome === 'denied' && this.#kind === 'adopt') {
      reject(new LockDeniedError(lock.subject(), 'each orphan of that name has another mode'))
    } else if (
      outcome === 'timed-out' ||
      (outcome === 'denied' && !(WITHOUT_HOLDER in this.#options))
    ) {
      const { range, anyOrder } = this.#options
      const blocked = { ...lock.subject(), range, anyOrder, owner: lock.owner }
      void busyError(outcome, { ...blocked, session: lock.home }).then(reject)
    } else reject(outcomeError(lock.subject(), completion, lock.home.ended))
  }
}

/** The program may change its options while the call waits. They may be inherited, or getters of a class. */
function copyOf(options: AcquireOptions): AcquireOptions {
  const copy: Record<string, unknown> = { ...options }
  if (Object.getPrototypeOf(options) !== Object.prototype) {
    const { mode, signal, timeoutMs, parent, owner } = options
    Object.assign(copy, { mode, signal, timeoutMs, parent, owner })
    for (const key in options) copy[key] = options[key as keyof AcquireOptions]
  }
  if (options.range !== undefined) copy['range'] = rangeOf(options.range)
  return copy
}
