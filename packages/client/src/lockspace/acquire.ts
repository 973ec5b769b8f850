/**
 * Implements `acquire`. The client takes the first of these paths that applies:
 *
 * 1. The program has kept the lock from an earlier use (`keep`), so nothing is sent.
 * 2. The node runs in this process, and grants the lock synchronously.
 * 3. The request is sent in the current session, or in one of its direct sessions (branches).
 * 4. The request is sent in the next session, if there is none now or the current one ends before the grant.
 */

import {
  endedByClient,
  type HandOverParams,
  isPlainTimeout,
  orphanNotReady,
  reservationPrefix,
} from '@holdfast/lock-engine/internal'
import type { Instant } from '@holdfast/primitives'
import type { CompletionEvent, SessionEnd } from '@holdfast/session'
import { delay } from '@holdfast/transport/timers'
import { abortable } from '../base/abortable.ts'
import { assertObject, assertSignal } from '../base/check-options.ts'
import { LockDeniedError } from '../base/errors.ts'
import { type Name, nameOf } from '../base/name.ts'
import { offAbort, onAbort } from '../base/on-abort.ts'
import { outcomeError } from '../base/outcome-error.ts'
import { backoffMs, isNoNodeUp, SEARCH_PAUSE_MS } from '../base/retry.ts'
import { timeoutClock } from '../base/timeout-clock.ts'
import { checkKeep, KeptLock } from '../lock/kept-locks.ts'
import { GrantedLock, type Lock } from '../lock/lock.ts'
import { LockRecord } from '../lock/lock-record.ts'
import type { AcquireOptions } from '../lock/request-options.ts'
import type { LazilyTimedCall } from '../manager/lazy-timeouts.ts'
import type { Turn } from '../session/call-order.ts'
import type { Session } from '../session/session.ts'
import { busyError, WITHOUT_HOLDER } from '../session/who-has.ts'
import { firstCall, newLock, parentOf, type WantedLock } from './first-call.ts'
import { type LockspaceContext, nextSession } from './lockspace-context.ts'
import { startTimeout } from './timeout.ts'

interface Acquisition extends WantedLock {
  readonly options: AcquireOptions
  /** How often an adoption has found its orphan not ready. */
  readonly tries?: number
  /** The hand-over that an adoption takes. */
  readonly handOver?: HandOverParams
  /** Until when this request may still be queued in a lost session, too. */
  readonly duplicateUntil?: Instant
}

/** The adoption of a hand-over. `prepare` runs first, subject to the call's timeout and signal. */
export interface Redemption {
  readonly params: HandOverParams
  prepare(signal: AbortSignal | undefined): Promise<void>
}

export function acquire(
  context: LockspaceContext,
  name: Name,
  options: AcquireOptions,
  get: typeof requestLock = requestLock,
): Promise<Lock> {
  assertObject(options, 'a lock', 'mode: "PR"')
  assertSignal(options.signal)
  const { timeoutMs, parent } = options
  if (timeoutMs === undefined) return get(context, name, options)
  // Such a call is sent at once, and gets its timer only if it has to wait.
  const canDeferTimer =
    get === requestLock && parent === undefined && context.manager.current !== undefined
  // The timer reads the options later, when the program may have changed them.
  if (canDeferTimer && isPlainTimeout(timeoutMs) && timeoutClock.isReal())
    return requestLock(context, name, { ...options }, true)
  return requestWithTimeout(context, name, options, get)
}

export function acquireOrphan(
  context: LockspaceContext,
  name: Name,
  options: AcquireOptions,
): Promise<Lock> {
  assertObject(options, 'a lock', 'mode: "PR"')
  const { persistent = true } = options
  return acquire(context, name, { ...options, persistent }, adopt)
}

export function acquireHandOver(
  context: LockspaceContext,
  name: Name,
  options: AcquireOptions,
  { params: handOver, prepare }: Redemption,
): Promise<Lock> {
  const { id } = handOver
  const redeeming = {
    ...options,
    redeem: id.startsWith(reservationPrefix) ? id + endedByClient : id,
  }
  return acquire(context, name, redeeming, async (_, __, limited) => {
    await prepare(limited.signal)
    const wanted = { kind: 'adopt', name, options: limited, notify: true, alone: false } as const
    return acquireLater(context, { ...wanted, handOver })
  })
}

async function adopt(
  context: LockspaceContext,
  name: Name,
  options: AcquireOptions,
): Promise<Lock> {
  options.signal?.throwIfAborted()
  return acquireLater(context, { kind: 'adopt', name, options, notify: true, alone: false })
}

/** Repeats an adoption whose orphan was not ready. */
async function adoptAgain(context: LockspaceContext, wanted: Acquisition): Promise<Lock> {
  const { tries = 0, options } = wanted
  await abortable(delay(backoffMs(5, tries, 5)), options.signal)
  return acquireLater(context, { ...wanted, tries: tries + 1 })
}

async function requestWithTimeout(
  context: LockspaceContext,
  name: Name,
  options: AcquireOptions,
  get: typeof requestLock,
): Promise<Lock> {
  options.signal?.throwIfAborted()
  const { signal, stop } = startTimeout(context, name, options, 0)
  try {
    const asked = { ...options, signal }
    // An adoption never queues at the node, so the node needs no timeout.
    if (get !== requestLock) delete asked.timeoutMs
    return await get(context, name, asked)
  } finally {
    stop()
  }
}

function requestLock(
  context: LockspaceContext,
  name: Name,
  options: AcquireOptions,
  needsTimeout = false,
): Promise<Lock> {
  try {
    options.signal?.throwIfAborted()
    context.assertOpen?.()
    const lock = (options.keep === true ? useKept : grantByShortcut)(context, name, options)
    if (lock !== undefined) return Promise.resolve(new GrantedLock(lock))
    const { current } = context.manager
    const wanted: Acquisition = { kind: 'request', name, options, notify: true, alone: true }
    if (current !== undefined && options.parent === undefined)
      return acquireIn(context, branchFor(context, wanted) ?? current, wanted, needsTimeout)
    // The lease check for a kept lock may have ended the session.
    return needsTimeout
      ? requestWithTimeout(context, name, options, requestLock)
      : acquireLater(context, wanted)
  } catch (error) {
    return Promise.reject(error)
  }
}

/** Marks the options of a call that must stay in the primary session. */
export const IN_FIRST_SESSION: unique symbol = Symbol('in the first session')

/** Locks with an owner, persistent locks, and locks of an open lockspace stay in the primary session. */
function branchFor(
  { manager, space, owner }: LockspaceContext,
  { name, options }: Acquisition,
): Session | undefined {
  const isOfFirst = (owner ?? options.owner) !== undefined || options.persistent === true
  if (manager.branches === undefined || isOfFirst || manager.openSpaces.has(space)) return undefined
  if (IN_FIRST_SESSION in options) return undefined
  return manager.branches.sessionFor(space, nameOf(name))
}

function useKept(
  context: LockspaceContext,
  name: Name,
  options: AcquireOptions,
): LockRecord | undefined {
  checkKeep(options, context.owner)
  return context.manager.kept.findByGivenName(context.space, name)?.next(options.mode ?? 'EX')
}

/** The options that an embedded node supports for a synchronous grant. */
const SHORTCUT_OPTIONS: ReadonlySet<string> = new Set<keyof AcquireOptions>([
  'mode',
  'notify',
  'noQueue',
  'signal',
  'timeoutMs',
  'label',
])

function grantByShortcut(
  context: LockspaceContext,
  name: Name,
  options: AcquireOptions,
): LockRecord | undefined {
  const { current } = context.manager
  if (current?.grantsNow !== true || context.owner !== undefined) return undefined
  for (const option in options) if (!SHORTCUT_OPTIONS.has(option)) return undefined
  if (!isPlainTimeout(options.timeoutMs)) return undefined
  const resource = { space: context.space, name: nameOf(name) }
  const lock = new LockRecord(current, resource, options.mode ?? 'EX')
  return lock.grantNow(options.notify ?? true, options.label) ? lock : undefined
}

/** Asks in the session of the parent, or otherwise in the next session. */
async function acquireLater(context: LockspaceContext, wanted: Acquisition): Promise<Lock> {
  const parent = parentOf(context, wanted.options.parent)
  // A lost parent takes the locks below it with it, so no lock can be granted there.
  parent?.assertHeld()
  return acquireIn(context, parent?.home ?? (await waitForSession(context, wanted.options)), wanted)
}

/** Waits for a session until the caller's timeout or abort, even while no node is up. */
async function waitForSession(
  context: LockspaceContext,
  { signal, noQueue }: AcquireOptions,
): Promise<Session> {
  for (;;) {
    try {
      return await nextSession(context, signal)
    } catch (error) {
      if (!isNoNodeUp(error) || (noQueue === true && signal === undefined)) throw error
    }
    await delay(SEARCH_PAUSE_MS)
    signal?.throwIfAborted()
  }
}

function acquireIn(
  context: LockspaceContext,
  session: Session,
  wanted: Acquisition,
  needsTimeout = false,
): Promise<Lock> {
  return new Promise((resolve, reject) => {
    session.inTurn(new WaitingAcquire({ context, session, wanted, resolve, reject }, needsTimeout))
  })
}

interface AcquireCall {
  readonly context: LockspaceContext
  readonly session: Session
  readonly wanted: Acquisition
  readonly resolve: (lock: Lock | Promise<Lock>) => void
  readonly reject: (error: unknown) => void
}

/** A call of `acquire` that waits. It has few fields, because a program may ask for 100,000 locks at once. */
class WaitingAcquire implements Turn, LazilyTimedCall {
  before: LazilyTimedCall | undefined
  behind: LazilyTimedCall | undefined
  #call: AcquireCall
  #signal: AbortSignal | undefined
  #lock: LockRecord | undefined
  #kept: KeptLock | undefined
  /** The start time of a call that has a timeout, but no timer yet. */
  #deferredSince: Instant | undefined

  constructor(call: AcquireCall, needsTimeout: boolean) {
    this.#call = call
    this.#signal = call.wanted.options.signal
    // The signal may have aborted while a session was opened.
    this.#signal?.throwIfAborted()
    // A wrong name must throw here, and not in the shared timer.
    if (needsTimeout) nameOf(call.wanted.name)
    onAbort(this.#signal, this)
    if (!needsTimeout) return
    this.#deferredSince = timeoutClock.now()
    call.context.manager.lazyTimeouts.add(this)
  }

  get sender(): Session {
    return this.#call.session
  }

  /** Gives the call its timer. From now on it is like a call that began with one. */
  armTimer(): void {
    const since = this.#deferredSince
    if (since === undefined) return
    const { context, wanted, resolve } = this.#call
    this.#stopListening()
    const { signal, stop } = startTimeout(
      context,
      wanted.name,
      wanted.options,
      timeoutClock.now() - since,
    )
    const { promise, ...ends } = Promise.withResolvers<Lock>()
    resolve(promise.finally(stop))
    const options = { ...wanted.options, signal }
    this.#call = { ...this.#call, ...ends, wanted: { ...wanted, options } }
    this.#signal = signal
    onAbort(signal, this)
  }

  #stopListening(): void {
    offAbort(this.#signal, this)
    if (this.#deferredSince !== undefined) this.#call.context.manager.lazyTimeouts.remove(this)
    this.#deferredSince = undefined
  }

  /** Called when the turn of this call has come. */
  begin(): void {
    if (this.#signal?.aborted === true) return
    const { context, session, wanted, reject } = this.#call
    try {
      const lock = newLock(context, session, wanted)
      const call = firstCall(context, lock, wanted)
      if (wanted.options.keep === true) this.#kept = new KeptLock(context.manager.kept, lock)
      this.#lock = lock
      lock.begin(call, (completion) => this.#settle(lock, completion), this.#kept)
    } catch (error) {
      this.#stopListening()
      reject(error)
    }
  }

  /** On an abort, rejects without waiting for the node. If the node still grants the lock, the client gives it back. */
  handleEvent(): void {
    const { wanted, reject } = this.#call
    this.#stopListening()
    reject(this.#signal?.reason)
    const { handOver } = wanted
    // A reservation outlasts the grant, so nothing has to be put back.
    if (handOver?.id.startsWith(reservationPrefix)) void this.#lock?.unlock()
    else if (wanted.kind === 'adopt')
      void this.#lock?.unlock({ orphan: true, ...(handOver && { handOver }) })
    // The program may unlock the parent next. The node must have the unlock of this lock by then.
    else if (this.#lock?.parentNumber !== undefined) void this.#lock.unlock()
    else void this.#lock?.cancel()
  }

  #onGranted(lock: LockRecord, token: bigint | undefined): void {
    const { wanted, resolve } = this.#call
    this.#kept?.granted(token)
    const granted = new GrantedLock(lock)
    if (this.#signal?.aborted !== true) resolve(granted)
    // The abort has already unlocked an adopted lock, and a lock below another one.
    else if (wanted.kind === 'request' && lock.parentNumber === undefined) granted.release()
  }

  #settle(lock: LockRecord, completion: CompletionEvent): void {
    const { outcome, token } = completion
    // The request may be retried in another session, and must keep its timeout.
    if (outcome === 'lost' || outcome === 'refused') this.armTimer()
    const { context, wanted, resolve, reject } = this.#call
    const { ended } = lock.home
    this.#stopListening()
    if (outcome === 'granted') {
      this.#onGranted(lock, token)
      return
    }
    if (this.#signal?.aborted === true) return
    const namesHolder = outcome === 'denied' && !(WITHOUT_HOLDER in wanted.options)
    // The session granted nothing, so another session can safely ask again.
    if (context.manager.reconnect && mayRetryElsewhere(completion, wanted, ended)) {
      resolve(acquireLater(context, repeatOf(wanted, lock.home)))
    } else if (mayBeFalseDeadlock(completion, wanted)) {
      resolve(acquireLater(context, wanted))
    } else if (completion.reason === orphanNotReady) {
      resolve(adoptAgain(context, wanted))
    } else if (outcome === 'denied' && wanted.kind === 'adopt') {
      reject(new LockDeniedError(lock.subject(), 'each orphan of that name has another mode'))
    } else if (outcome === 'timed-out' || namesHolder) {
      const { range, anyOrder } = wanted.options
      const blocked = { ...lock.subject(), range, anyOrder, owner: lock.owner }
      void busyError(outcome, { ...blocked, session: lock.home }).then(reject)
    } else reject(outcomeError(lock.subject(), completion, ended))
  }
}

/** A node ends a silent session after one lease. The second lease is for freeing its locks. */
function repeatOf(wanted: Acquisition, { ended, opened }: Session): Acquisition {
  if (ended === undefined) return wanted
  return { ...wanted, duplicateUntil: timeoutClock.now() + 2 * opened.leaseMs }
}

/** A request and its duplicate have one owner. So they form a cycle with any request that is queued between them. */
function mayBeFalseDeadlock(
  { outcome }: CompletionEvent,
  { duplicateUntil }: Acquisition,
): boolean {
  return (
    outcome === 'deadlock' && duplicateUntil !== undefined && timeoutClock.now() < duplicateUntil
  )
}

/**
 * True when another session should ask again: the session ended although the program did not close it, or its
 * node leaves.
 */
function mayRetryElsewhere(
  { outcome, code }: CompletionEvent,
  { options }: Acquisition,
  ended: SessionEnd | undefined,
): boolean {
  if (code === 'leaving') return options.parent === undefined
  return outcome === 'lost' && ended !== undefined && ended.reason !== 'asked'
}
