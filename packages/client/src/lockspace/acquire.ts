/** Acquires a lock: builds the first call, sends it, and settles the caller's promise. */

import {
  isPlainTimeout,
  orphanNotReady,
  permitLabel,
  recipeLabels,
} from '@holdfast/lock-engine/internal'
import type { Instant } from '@holdfast/primitives'
import { unknownOption } from '@holdfast/primitives/internal'
import { textOfName } from '@holdfast/session'
import type { CompletionEvent, ResourceName } from '@holdfast/session/internal'
import { setImmediate, setTimeout } from '@holdfast/transport/timers'
import { assertObject, assertSignal } from '../base/check-options.ts'
import {
  busyReason,
  LockDeniedError,
  LockRefusedError,
  type LockSubject,
  LockTimeoutError,
  SessionClosedError,
} from '../base/errors.ts'
import { type Name, nameOf, rangeOf } from '../base/name.ts'
import { outcomeError } from '../base/outcome-error.ts'
import { backoffMs, isNoNodeUp } from '../base/retry.ts'
import { timeoutClock } from '../base/waiting.ts'
import { withDefaults } from '../lock/defaults.ts'
import { assertHoldLimit, limitHold } from '../lock/hold-limit.ts'
import { checkKeep, KeptLock } from '../lock/kept-locks.ts'
import { GrantedLock, type Lock } from '../lock/lock.ts'
import type { LockHandle } from '../lock/lock-handle.ts'
import { LockRecord } from '../lock/lock-record.ts'
import type { FirstCall } from '../lock/lock-record-parts.ts'
import { lockOptions, OF_ACQUIRE, OF_ORPHAN } from '../lock/option-names.ts'
import type { Settler } from '../lock/pending-call.ts'
import type { AcquireOptions, EnqueueOptions } from '../lock/request-options.ts'
import { INNER_TRY, isTraced, traceAcquire } from '../lock/traces.ts'
import { DESPITE_DRAIN } from '../manager/drain.ts'
import { WaitingCall } from '../manager/waiting-call.ts'
import { asDependencyOf, enclosingTask } from '../session/running-tasks.ts'
import type { Session } from '../session/session.ts'
import { findLiveHolder, judge, RETRY_MS, WITHOUT_HOLDER } from '../session/verdict.ts'
import type { BlockedCall } from '../session/who-has.ts'
import type { LockspaceContext } from './lockspace-context.ts'

/** Turns the options of a program into a lock, and into the call that asks for it. */

interface Defaults {
  readonly kind: FirstCall['kind']
  /** The value of `notify` when the options leave it out. */
  readonly notify: boolean
  /** True if deadlock detection treats the lock as a party of its own, unless it has an owner. */
  readonly alone: boolean
}

/**
 * Creates the lock in the session of its parent, if it has one. Throws `TypeError` for a wrong parent.
 */
export function newLock(
  context: LockspaceContext,
  resource: ResourceName,
  { mode = 'EX', parent: above }: AcquireOptions,
): LockRecord {
  const parent = above === undefined ? undefined : parentOf(context, above)
  if (parent !== undefined) return parent.newChild(resource.name, mode)
  const session = context.manager.last()
  // A kept lock that no caller uses must not block this request.
  context.manager.kept.find(resource)?.unlockIdle()
  return new LockRecord(session, resource, mode)
}

/** A drain treats a lock as it treats the task that has asked for it. */
export function withCaller(lock: LockRecord): LockRecord {
  const caller = enclosingTask()
  if (caller) lock.caller = caller
  return lock
}

/** Options that the call does not have, or has in another form. */
const NOT_SENT: ReadonlySet<string> = new Set<keyof AcquireOptions | keyof EnqueueOptions>([
  'name',
  'parent',
  'range',
  'signal',
  'maxHoldMs',
  'onCompletion',
  'onBlocking',
])

/** Throws `RangeError` for a wrong range. */
export function firstCall(
  context: LockspaceContext,
  lock: LockRecord,
  options: AcquireOptions | EnqueueOptions,
  { kind, notify, alone }: Defaults,
): FirstCall {
  const { home, number, resource, lastMode } = lock
  const { space, name, path } = resource
  const call: Record<string, unknown> = {
    kind,
    call: home.machine.nextNumber(),
    lock: number,
    resource: path === undefined ? resource : { space, name },
    mode: lastMode,
    useValue: false,
    notify,
  }
  if (kind === 'request') call['noQueue'] = false
  const parent = options.parent && recordOf(options.parent)
  const owner = options.owner ?? context.owner ?? parent?.owner
  if (owner !== undefined) call['owner'] = owner
  else if (alone) call['alone'] = true
  if (parent !== undefined) call['parent'] = parent.number
  if (options.range !== undefined) call['range'] = rangeOf(options.range)
  // An unknown flag goes into the call, too. The session then refuses the call and names the flag.
  const given = options as Readonly<Record<string, unknown>>
  // An `acquire` with `noQueue` never queues at the node, so the node needs no timeout.
  const unsent = alone && given['noQueue'] === true ? 'timeoutMs' : undefined
  for (const option in given) {
    const isSent = option !== unsent && !NOT_SENT.has(option)
    if (isSent && given[option] !== undefined) call[option] = given[option]
  }
  return call as unknown as FirstCall
}

/** The granted lock above the new one. `undefined` when the options name none. */
function parentOf(
  { manager, space }: LockspaceContext,
  lock: Lock | LockHandle | undefined,
): LockRecord | undefined {
  if (lock === undefined) return undefined
  const parent = recordOf(lock)
  if (parent === undefined) throw new TypeError('a parent is a lock that this package gave')
  if (parent.home.host !== manager) {
    throw new TypeError('the parent is a lock of another connection: acquire it on this one')
  }
  if (parent.resource.space === space) return parent
  throw new TypeError(`the parent is in another lockspace: ${textOfName(parent.resource.space)}`)
}

function recordOf(lock: Lock | LockHandle | undefined): LockRecord | undefined {
  if (typeof lock !== 'object' || lock === null) return undefined
  const handle = 'handle' in lock ? lock.handle : lock
  return handle instanceof LockRecord ? handle : undefined
}

/** A call of `acquire` or an adoption, from the call until its outcome, over however many attempts and sessions. */

/** Marks the options of a request that must use no link. */
export const AT_HOME: unique symbol = Symbol.for('holdfast.atHome')

/** The adoption of a hand-over. `prepare` runs first, subject to the call's timeout and signal. */
export interface Redemption {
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

class Acquisition extends WaitingCall<Lock> implements Settler {
  readonly #context: LockspaceContext
  readonly #kind: FirstCall['kind']
  readonly #name: string
  readonly #options: AcquireOptions
  readonly #caller = enclosingTask()
  /** The lock of the attempt that is under way. */
  #lock: LockRecord | undefined
  #kept: KeptLock | undefined
  #isRedemption = false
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
    // The program may change its options while the call waits.
    const { range } = options
    this.#options = range === undefined ? { ...options } : { ...options, range: rangeOf(range) }
  }

  start(redemption?: Redemption): Promise<Lock> {
    const outcome = this.wait(!this.#options.parent && !redemption)
    const { drain, tasks } = this.manager
    if (tasks.usesContext) tasks.noteCaller(this.resolve)
    const send = redemption ? () => this.#redeem(redemption, outcome) : this.#submit
    if (drain.hasBegun && !tasks.isAtWork(this.#caller)) this.onDrain(send.bind(this))
    else send.call(this)
    return outcome
  }

  /** Fails the call, unless running work needs it. The delay lets the caller reach its `await`. */
  onDrain(goOn?: () => void): void {
    setImmediate(async () => {
      if (await this.#isForRunningWork()) goOn?.()
      else this.failAtCaller(() => new SessionClosedError(DRAINING))
    })
  }

  onLongDrain(): void {
    if (this.manager.drain.mayWaitLong(this.#caller)) return
    this.failAtCaller(() => new SessionClosedError({ reason: 'asked' }))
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

  #redeem({ prepare }: Redemption, outcome: Promise<Lock>): void {
    const ending = new AbortController()
    this.#isRedemption = true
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
      const { parent: above } = this.#options
      const parent = above === undefined ? undefined : parentOf(this.#context, above)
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
      const lock = newLock(context, resource, options)
      const call = firstCall(context, lock, options, DEFAULTS[this.#kind])
      if (!(AT_HOME in options)) lock.home.machine.failover.mayUseLink = call.call
      this.manager.machine.scheduler.admitted = call.call
      this.#kept = options.keep === true ? new KeptLock(context.manager.kept, lock) : undefined
      this.#lock = lock
      if (this.#caller) lock.caller = this.#caller
      lock.begin(call, this, this.#kept, this.resolve)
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

  /** Rejects without waiting for the node. If the node still grants the lock, the client gives it back. */
  protected override reject(rejection: Promise<never>): void {
    super.reject(rejection)
    // A reservation outlasts the grant, so nothing has to be put back.
    if (this.#isRedemption) void this.#lock?.unlock()
    else if (this.#kind === 'adopt') void this.#lock?.unlock({ orphan: true })
    // The program may unlock the parent next. The node must have the unlock of this lock by then.
    else if (this.#lock?.parentNumber !== undefined) void this.#lock.unlock()
    else void this.#lock?.cancel()
  }

  /** An attempt has ended. The next one begins no earlier. */
  settle(completion: CompletionEvent): void {
    const lock = this.#lock as LockRecord
    const { signal } = this.#options
    // The abort may still wait for its chunk.
    if (signal?.aborted) this.fail(signal.reason)
    this.#lock = undefined
    if (completion.outcome !== 'granted') {
      if (this.resolve && !this.#retry(lock.home, completion)) this.#onFailed(lock, completion)
      return
    }
    this.#kept?.granted(completion.token)
    const granted = new GrantedLock(lock, this.#context.defaults)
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
    const { outcome } = completion
    if (outcome === 'denied' && this.#kind === 'adopt')
      this.fail(new LockDeniedError(lock.subject(), 'each orphan of that name has another mode'))
    else if (outcome === 'denied' || outcome === 'timed-out')
      this.#onBlocked(lock, outcome === 'denied' && (this.#options.noQueue || !this.isOneAttempt))
    else
      this.failAtCaller(outcomeError.bind(undefined, lock.subject(), completion, lock.home.ended))
  }

  #onBlocked(lock: LockRecord, noQueue: boolean): void {
    const { resolve, deadline = Infinity, signal } = this
    const blocked = blockedCallOf(lock, this.#options)
    // Neither the timeout nor the signal may replace this outcome.
    this.resolve = undefined
    this.manager.watcher.remove(this)
    const leftMs = deadline - timeoutClock.now()
    void judge(blocked, !(noQueue && WITHOUT_HOLDER in this.#options), leftMs).then(
      ({ reason, detail }) => {
        this.resolve = resolve
        if (noQueue && reason === 'busy')
          this.failAtCaller(() => new LockDeniedError(blocked, busyReason(detail)))
        else if (!noQueue || this.isOneAttempt || timeoutClock.now() >= deadline)
          this.failAtCaller(() => new LockTimeoutError(blocked, detail, reason))
        else if (signal?.aborted) this.fail(signal.reason)
        else {
          this.manager.watcher.add(this)
          setTimeout(() => this.#submit(), RETRY_MS)
        }
      },
    )
  }

  protected override findHolder(): Promise<string | undefined> | undefined {
    const mayQueue = this.#kind === 'request' && !this.#options.noQueue
    return this.#lock && mayQueue
      ? findLiveHolder(blockedCallOf(this.#lock, this.#options))
      : undefined
  }
}

function blockedCallOf(lock: LockRecord, { label, range, anyOrder }: AcquireOptions): BlockedCall {
  const { resource, lastMode: mode, owner, home: session, number: own } = lock
  // A permit request waits for the holders of all units.
  return {
    resource,
    mode,
    range: label === permitLabel ? undefined : range,
    anyOrder,
    owner,
    session,
    own,
  }
}

/**
 * Implements `acquire`. The client takes the first of these paths that applies:
 *
 * 1. The program has kept the lock from an earlier use (`keep`), so nothing is sent.
 * 2. The node runs in this process, and grants the lock synchronously.
 * 3. An `Acquisition` asks the node.
 */

const FOR_REQUEST = ['timeoutMs', 'maxHoldMs', 'label'] as const
/** An orphan keeps its label, and stays persistent. */
const FOR_ADOPTION = ['timeoutMs'] as const

/** With `adoption` the call takes over an orphan or a hand-over. */
export const acquire: typeof begin = (context, name, given, adoption) => {
  const own = lockOptions(given, OF_ACQUIRE)
  const options = withDefaults(own, context.defaults, adoption ? FOR_ADOPTION : FOR_REQUEST)
  const granting = isTraced()
    ? traceAcquire(textOfName(context.space), name, options, () =>
        begin(context, name, options, adoption),
      )
    : begin(context, name, options, adoption)
  const { maxHoldMs } = options
  return maxHoldMs === undefined ? granting : granting.then((lock) => limitHold(lock, maxHoldMs))
}

function begin(
  context: LockspaceContext,
  name: Name,
  options: AcquireOptions,
  adoption?: { readonly redemption?: Redemption },
): Promise<Lock> {
  assertObject(options, 'a lock', 'mode: "PR"')
  assertSignal(options.signal)
  try {
    options.signal?.throwIfAborted()
    context.assertOpen?.()
    if (options.maxHoldMs !== undefined)
      assertHoldLimit(options.maxHoldMs, options.persistent ?? (adoption && !adoption.redemption))
    if (adoption) {
      const { redemption } = adoption
      if (!redemption) assertKnown(context, name, options, true)
      const terms = redemption ? options : { ...options, persistent: options.persistent ?? true }
      return new Acquisition(context, 'adopt', name, terms).start(redemption)
    }
    const lock = (options.keep === true ? useKept : grantByShortcut)(context, name, options)
    if (lock !== undefined)
      return Promise.resolve(new GrantedLock(withCaller(lock), context.defaults))
    assertKnown(context, name, options, false)
    return new Acquisition(context, 'request', name, options).start()
  } catch (error) {
    return Promise.reject(error)
  }
}

/** The synchronous grants have shorter lists of their own. */
function assertKnown(
  { space, runsCallback }: LockspaceContext,
  name: Name,
  options: AcquireOptions,
  isOrphan: boolean,
): void {
  const plain = WITHOUT_HOLDER in options ? 'tryAcquire' : 'acquire'
  const fault = isOrphan
    ? unknownOption(options, OF_ORPHAN, 'acquireOrphan')
    : unknownOption(options, OF_ACQUIRE, runsCallback ? 'request' : plain)
  if (fault === undefined) return
  const resource = { space, name: nameOf(name) }
  throw new LockRefusedError({ resource, mode: options.mode ?? 'EX' }, fault)
}

function useKept(
  context: LockspaceContext,
  name: Name,
  options: AcquireOptions,
): LockRecord | undefined {
  checkKeep(options, context.owner)
  if (context.manager.drain.hasBegun) return undefined
  return context.manager.kept.findByGivenName(context.space, name)?.next(options.mode ?? 'EX')
}

/** The options that an embedded node supports for a synchronous grant. */
const SHORTCUT_OPTIONS: ReadonlySet<string> = new Set<keyof AcquireOptions>([
  'mode',
  'notify',
  'noQueue',
  'signal',
  'timeoutMs',
  'maxHoldMs',
  'label',
])

function grantByShortcut(
  context: LockspaceContext,
  name: Name,
  options: AcquireOptions,
): LockRecord | undefined {
  const { present, machine, drain } = context.manager
  if (present?.port.shortcut === undefined || context.owner !== undefined) return undefined
  if (machine.scheduler.lanes.size > 0) return undefined // U3
  if (drain.hasBegun) return undefined
  for (const option in options) if (!SHORTCUT_OPTIONS.has(option)) return undefined
  if (!isPlainTimeout(options.timeoutMs)) return undefined
  const resource = { space: context.space, name: nameOf(name) }
  const lock = new LockRecord(present, resource, options.mode ?? 'EX')
  return lock.grantNow(options.notify ?? true, options.label) ? lock : undefined
}
