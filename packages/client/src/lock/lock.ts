/// <reference lib="esnext.disposable" preserve="true" />

/** The `Lock` that `acquire` returns. Its `LockRecord` has its state, and this file turns failed calls into errors. */
import { inspect } from 'node:util'
import { givesUp } from '@holdfast/lock-engine/internal'
import { unknownOption } from '@holdfast/primitives/internal'
import type {
  CompletionEvent,
  LockCall,
  LockMode,
  LockRange,
  ResourceName,
  ValueBlock,
} from '@holdfast/session/internal'
import { delay } from '@holdfast/transport/timers'
import { assertCallback, assertSignal, rejecting } from '../base/check-options.ts'
import {
  busyReason,
  duringWrite,
  LockDeniedError,
  LockLostError,
  LockRefusedError,
  LockTimeoutError,
  LockUnlockedError,
  textOfResource,
} from '../base/errors.ts'
import { rangeOf } from '../base/name.ts'
import { outcomeError } from '../base/outcome-error.ts'
import { deadline, TIME_IS_UP } from '../base/waiting.ts'
import { judge, RETRY_MS } from '../session/verdict.ts'
import { convertWithTimeout } from './convert-with-timeout.ts'
import { type LockspaceDefaults, withDefaults } from './defaults.ts'
import type { ConvertOptions, UnlockOptions } from './granted-lock-options.ts'
import type { Completion, LockHandle } from './lock-handle.ts'
import type { LockRecord } from './lock-record.ts'
import { withOwnValue } from './lock-record-parts.ts'
import { lockOptions, OF_CONVERT, OF_LOCK_CONVERT, OF_UNLOCK } from './option-names.ts'
import { readValue, type ValueReading, type ValueType } from './values.ts'

declare global {
  /** Gives the names to a program that is compiled without the types of Node.js and of browsers. */
  interface AbortSignal {}
  interface AbortController {}
}

/** A granted lock. */
export interface Lock
  extends AsyncDisposable,
    Pick<LockHandle, 'resource' | 'name' | 'token' | 'range' | 'value' | 'held' | 'onBlocking'> {
  /**
   * The mode that the program can rely on now: that of the last grant. While a conversion is pending, only the
   * common part of the old mode and of every mode that may be granted.
   */
  readonly mode: LockMode
  /** The low-level handle of this lock, with every call of the protocol, and outcomes as data. */
  readonly handle: LockHandle
  /**
   * Aborts before the lock can pass on: with `LockLostError` when it is lost, and with `LockUnlockedError` when its
   * unlock begins. `close` may abort it earlier, with `SessionClosedError`. A conversion does not abort it.
   */
  readonly signal: AbortSignal
  /** Throws `LockLostError` or `LockUnlockedError` unless the lock is held at this moment. */
  assertHeld(): void
  /**
   * Reads the value block as it was at the last grant. Throws `TypeError` for a lock without `useValue`, and
   * `ValueFormatError` when the bytes are not of that type.
   */
  read<Value>(type: ValueType<Value>): ValueReading<Value>
  /**
   * Changes the mode or the range. Rejects with `LockDeniedError`, `LockDeadlockError`, `LockLostError`, ...
   * On timeout it rejects with `LockTimeoutError`, or with `LockInDoubtError` when the node may still grant
   * it.
   */
  convert(mode: LockMode, options?: ConvertOptions): Promise<void>
  /**
   * Unlocks the lock, and resolves when others can have it. Does nothing when the lock is unlocked already,
   * also together with one above it. Rejects with `LockHasChildrenError`, and with `LockLostError` when the
   * lock was lost before.
   */
  unlock(options?: UnlockOptions): Promise<void>
  /**
   * Unlocks the lock and returns at once, without waiting for the node. An error that `unlock` would reject
   * with goes to `onCallbackError`. A lost lock is no error here, because `signal` tells the program of it.
   */
  release(): void
}

/** A lock that was granted in a mode that writes: EX, PW or CW. */
export interface WriteLock extends Lock {
  /** The fencing token. Read it before a conversion to NL, CR or PR, which have none. */
  readonly token: bigint
}

/** A granted lock for applications: every outcome but the requested one is an error. */
export class GrantedLock implements Lock {
  readonly handle: LockRecord
  /** The unlock that the program waits for. */
  #unlocking: Promise<void> | undefined
  readonly #defaults: LockspaceDefaults | undefined

  constructor(handle: LockRecord, defaults?: LockspaceDefaults) {
    this.handle = handle
    this.#defaults = defaults
  }

  get resource(): ResourceName {
    return this.handle.resource
  }

  get name(): string {
    return this.handle.name
  }

  get mode(): LockMode {
    return this.handle.mode ?? this.handle.lastMode
  }

  get token(): bigint | undefined {
    return this.handle.token
  }

  get range(): LockRange | undefined {
    return this.handle.range
  }

  get value(): ValueBlock | undefined {
    return this.handle.value
  }

  get held(): boolean {
    return this.handle.held
  }

  get signal(): AbortSignal {
    return this.handle.signal
  }

  assertHeld(): void {
    this.handle.assertHeld()
  }

  read<Value>(type: ValueType<Value>): ValueReading<Value> {
    const { value } = this
    if (value === undefined) throw new TypeError('to read the value, acquire with `useValue: true`')
    return readValue(value, type)
  }

  convert(mode: LockMode, given: ConvertOptions = {}): Promise<void> {
    return rejecting(() => {
      const options = this.#withTimeout(mode, lockOptions(given, OF_CONVERT))
      const fault = unknownOption(options, OF_LOCK_CONVERT, 'convert')
      if (fault !== undefined) throw new LockRefusedError({ resource: this.resource, mode }, fault)
      const { signal, value } = options
      this.handle.assertUsable()
      assertSignal(signal)
      signal?.throwIfAborted()
      const useValue =
        value !== undefined || (this.value !== undefined && !writesValue(this.mode, mode))
      const timeLeft = options.noQueue ? deadline(options) : undefined
      return convertWithTimeout(this.handle, mode, { ...options, useValue }).then((end) =>
        end?.outcome === 'granted'
          ? undefined
          : this.#endConversion(mode, { ...options, ...timeLeft?.() }, end),
      )
    })
  }

  /** A conversion that only gives up waits for no holder. It must not fail because the cluster is slow. */
  #withTimeout(mode: LockMode, options: ConvertOptions): ConvertOptions {
    if (this.#defaults === undefined) return options
    const range = options.range === undefined ? this.range : rangeOf(options.range)
    const asksForMore = givesUp({ mode, range }, this.handle.claim)
    return asksForMore ? withDefaults(options, this.#defaults, ['timeoutMs']) : options
  }

  async #endConversion(
    mode: LockMode,
    options: ConvertOptions,
    completion: Completion | undefined,
  ): Promise<void> {
    const { signal } = options
    const { resource } = this
    if (completion === undefined) {
      signal?.throwIfAborted()
      throw new LockTimeoutError({ resource, mode }, 'its node has not answered')
    }
    if (completion.outcome === 'granted') return
    if (completion.outcome === 'cancelled' && signal?.aborted === true) throw signal.reason
    if (completion.outcome === 'timed-out' || completion.outcome === 'denied')
      return await this.#onBlocked(mode, options)
    const { ended } = this.handle.home
    throw this.#lostDuring(options) ?? outcomeError({ resource, mode }, completion, ended)
  }

  /** `options` has the time that is left. */
  async #onBlocked(mode: LockMode, options: ConvertOptions): Promise<void> {
    const { home: session, number: own, owner, resource } = this.handle
    const { range = this.range, noQueue } = options
    const timeLeft = deadline(options)
    const blocked = { session, resource, mode, range, own, owner }
    const { reason, detail } = await judge(
      blocked,
      true,
      noQueue ? (options.timeoutMs ?? Infinity) : 0,
    )
    if (noQueue && reason === 'busy') throw new LockDeniedError(blocked, busyReason(detail))
    if (!noQueue || (timeLeft().timeoutMs ?? Infinity) <= TIME_IS_UP)
      throw new LockTimeoutError(blocked, detail, reason)
    await delay(RETRY_MS)
    await this.convert(mode, { ...options, ...timeLeft() })
  }

  unlock(options?: UnlockOptions): Promise<void> {
    if (options === undefined && this.handle.freeNow()) return RESOLVED
    if (this.#unlocking !== undefined) return this.#unlocking
    const ending = Promise.withResolvers<void>()
    // An abort listener of a lock below may call this method again, before `#unlock` returns.
    this.#unlocking = ending.promise
    try {
      this.#unlock(options === undefined ? options : lockOptions(options, OF_UNLOCK), ending)
    } catch (error) {
      this.#unlocking = undefined
      ending.reject(error)
    }
    return ending.promise
  }

  #unlock(options: UnlockOptions | undefined, ending: PromiseWithResolvers<void>): void {
    const { handle } = this
    const { home, number: lock } = handle
    const settle = (end?: CompletionEvent): void => {
      const error = end ? this.#onUnlockEnded(end, options) : this.#errorOfGone(options)
      if (error === undefined) ending.resolve()
      else ending.reject(error)
    }
    if (handle.isGone) {
      handle.endUse()
      settle()
      return
    }
    const call = { kind: 'unlock', call: home.machine.nextNumber(), lock } as const
    handle.call(options === undefined ? call : withOwnValue(withOptions(call, options)), { settle })
  }

  /** Returns the error of the unlock, if there is one. */
  #onUnlockEnded(end: CompletionEvent, options: UnlockOptions | undefined): Error | undefined {
    const { handle } = this
    if (end.outcome === 'unlocked' || end.outcome === 'unknown') this.#unlocking = RESOLVED
    // During the call the lock was lost, or unlocked together with one above it.
    else if (handle.isGone) return this.#lostDuring(options) ?? this.#errorOfGone(options)
    // The node refused the call and changed nothing. The program still has the lock, and may try again.
    else this.#unlocking = undefined
    if (end.outcome === 'unlocked') return undefined
    return outcomeError(handle.subject(), end, handle.home.ended)
  }

  /** The error for a lock that was lost during a call. The node may have carried the call out before. */
  #lostDuring({ value }: Pick<UnlockOptions, 'value'> = {}): LockLostError | undefined {
    const lost = this.handle.lostError()
    return lost === undefined || value === undefined ? lost : duringWrite(lost)
  }

  /** The lock is gone already. Unless it was lost, that is an error only if there was a value to write. */
  #errorOfGone({ value, invalidate = false }: UnlockOptions = {}): Error | undefined {
    const writesNothing = value === undefined && !invalidate
    const lost = this.handle.lostError()
    return lost ?? (writesNothing ? undefined : new LockUnlockedError(this.handle.subject()))
  }

  release(): void {
    if (this.#unlocking === undefined) void this[Symbol.asyncDispose]()
  }

  onBlocking(callback: (wanted: LockMode, range?: LockRange) => unknown): () => void {
    assertCallback('the callback', callback)
    return this.handle.onBlocking(callback)
  }

  /** Never rejects, because its error would hide that of the block which it ends. */
  [Symbol.asyncDispose](): Promise<void> {
    const unlocking = this.unlock()
    if (unlocking === RESOLVED) return RESOLVED
    return unlocking.catch((error: unknown) => {
      if (!LockLostError.is(error)) this.handle.home.host.onCallbackError(error)
    })
  }
}

// For `console.log`. With `isolatedDeclarations`, an exported class cannot declare a member with this computed name.
Object.defineProperty(GrantedLock.prototype, inspect.custom, {
  value(this: GrantedLock): object {
    const { resource, mode, token, held } = this
    return { lock: `${mode} on ${textOfResource(resource)}`, token, held }
  },
})

const RESOLVED: Promise<void> = Promise.resolve()

type UnlockCall = Extract<LockCall, { readonly kind: 'unlock' }>

function withOptions(call: UnlockCall, { subtree = false, ...flags }: UnlockOptions): UnlockCall {
  return { ...flags, ...call, ...(subtree ? { subtree: 'with' } : {}) }
}

/** True for the conversions that write the value block: the rows PW and EX of the value block table. */
function writesValue(from: LockMode, to: LockMode): boolean {
  return from === 'EX' || (from === 'PW' && to !== 'EX')
}
