/**
 * An open file: validates calls, and serializes the changes to its range locks (pieces).
 *
 * A call that waits for another owner must not block the other calls. So it waits with a separate request for
 * exactly its range, and queues its change only after the grant. All requests have `anyOrder`, so a waiter
 * blocks nobody.
 */
import { randomBytes } from 'node:crypto'
import { type Check, type Draft, isShape, isWord, option } from '@holdfast/primitives/internal'
import { ContextAbortController } from '../base/callbacks.ts'
import { checkedOptions, isSignal, isTimeLeft } from '../base/check-options.ts'
import { LockDeniedError, LockUnlockedError, textOfResource } from '../base/errors.ts'
import { type Name, nameOf, resourceOf } from '../base/name.ts'
import { deadline, eitherSignal, onAbort, type WaitOptions } from '../base/waiting.ts'
import type { Cluster } from '../cluster/cluster.ts'
import type { Lock } from '../lock/lock.ts'
import type { AcquireOptions } from '../lock/request-options.ts'
import type { Lockspace } from '../lockspace/lockspace.ts'
import { WITHOUT_HOLDER } from '../session/verdict.ts'
import {
  type ByteRange,
  engineModes,
  type FileLockMode,
  type LockedRange,
  lockedRangeOf,
  readRange,
  type Span,
} from './byte-range.ts'
import { findConflict } from './conflict.ts'
import {
  FileClosedError,
  type FileLockConflict,
  type FileLockGrant,
  type FileLockOptions,
  type OpenFile,
} from './open-file.ts'
import { Pieces, type Token } from './pieces.ts'

/** `readRange` validates offsets. */
const offset = ((_) => true) as Check<number | bigint>
const offsets = { start: offset, length: offset }
const isRange = isShape<ByteRange>({}, offsets)
const isLockOptions = isShape<FileLockOptions>(
  { mode: isWord<FileLockMode>({ read: true, write: true }) },
  { ...offsets, signal: isSignal, timeoutMs: isTimeLeft, noDeadlockWait: option.flag },
)

/** The file that an owner has opened. */
export interface FileAddress {
  readonly cluster: Pick<Cluster, 'lockspace' | 'locks'>
  readonly space: string
  readonly name: Name
  readonly label: string | undefined
}

interface Owner {
  readonly name: string
  /** The names of its open files, as bytes. Two open files of one name and one owner would not exclude each other. */
  readonly files: Set<string>
}

function newOwner(): Owner {
  return { name: `file-${randomBytes(12).toString('base64url')}`, files: new Set() }
}

export class OwnedFile implements OpenFile {
  readonly #file: FileAddress
  readonly #owner: Owner
  readonly #space: Lockspace
  readonly #loss = new AbortController()
  /** Invariant: aborts before the last range is unlocked. The next grant begins another hold. */
  #hold = new ContextAbortController()
  /** Aborts at a loss and at `close`, with the error for all further calls. */
  readonly #end = new AbortController()
  readonly #pieces = new Pieces(
    (span, limits) => this.#request(span, limits, true),
    this.#loss,
    (reason) => this.#hold.abort(reason),
  )
  /** Resolves when the last change has ended. `undefined` while none runs. */
  #lastChange: Promise<void> | undefined
  #closing: Promise<void> | undefined

  /** Throws `TypeError` for a wrong name. */
  constructor(file: FileAddress, owner: Owner = newOwner()) {
    const { name } = file
    if (owner.files.has(nameOf(name))) {
      throw new TypeError(`this owner has ${textOfResource(resourceOf(file))} open already`)
    }
    owner.files.add(nameOf(name))
    this.#owner = owner
    // The program may change the bytes of an array later.
    this.#file = { ...file, name: typeof name === 'string' ? name : Uint8Array.from(name) }
    this.#space = file.cluster.lockspace(file.space)
    onAbort(this.#loss.signal, () => this.#end.abort(this.#loss.signal.reason))
    // With this listener, no call needs to add and remove one of Node.js.
    onAbort(this.#end.signal, () => this.#hold.abort(this.#end.signal.reason))
  }

  get owner(): string {
    return this.#owner.name
  }

  get held(): readonly LockedRange[] {
    this.#pieces.checkLease()
    if (this.#end.signal.aborted) return []
    return this.#pieces.all().map((piece) => lockedRangeOf(piece.mode, piece))
  }

  get signal(): AbortSignal {
    this.#pieces.checkLease()
    return this.#hold.signal
  }

  async lock(options: FileLockOptions): Promise<FileLockGrant> {
    const span = this.#read(options, '`lock`')
    const timeLeft = deadline(options)
    const grant = this.#mayConvert(span) && (await this.#change(span, timeLeft()).catch(ifBusy))
    return grant || (await this.#add(span, await this.#request(span, timeLeft(), false)))
  }

  async tryLock(options: FileLockOptions): Promise<FileLockGrant | undefined> {
    const span = this.#read(options, '`tryLock`')
    const timeLeft = deadline(options)
    const grant = this.#mayConvert(span) && (await this.#change(span, timeLeft()).catch(ifBusy))
    if (grant) return grant
    // Only the denial of a request shows that the holder's node is alive.
    const lock = await this.#request(span, timeLeft(), true).catch(ifBusy)
    return lock && (await this.#add(span, lock))
  }

  async unlock(range: ByteRange = {}): Promise<void> {
    const unlocked = readRange(checkedOptions(isRange, range, '`unlock`'))
    await this.#inTurn(() => {
      this.#assertUsable()
      const first = this.#pieces.firstIfAllIn(unlocked)
      if (first) this.#hold.abort(new LockUnlockedError(first.lock))
      return this.#pieces.unlock(unlocked)
    })
  }

  async test(options: FileLockOptions): Promise<FileLockConflict | undefined> {
    const { cluster, space, name } = this.#file
    const span = this.#read(options, '`test`')
    const limits = {
      ...deadline(options)(),
      signal: eitherSignal(options.signal, this.#end.signal),
    }
    return await findConflict(
      cluster,
      { resource: { space, name }, span, owner: this.owner },
      limits,
    )
  }

  async openAlso(name: Name): Promise<OpenFile> {
    this.#assertUsable()
    return new OwnedFile({ ...this.#file, name }, this.#owner)
  }

  close(): Promise<void> {
    this.#end.abort(new FileClosedError(textOfResource(resourceOf(this.#file))))
    this.#closing ??= this.#inTurn(async () => {
      await this.#pieces.clear()
      this.#owner.files.delete(nameOf(this.#file.name))
    })
    return this.#closing
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  #read(given: FileLockOptions, call: string): Span {
    const options = checkedOptions(isLockOptions, given, call)
    const { start, end } = readRange(options)
    this.#assertUsable()
    options.signal?.throwIfAborted()
    return { mode: options.mode, start, end }
  }

  #assertUsable(): void {
    this.#pieces.checkLease()
    this.#end.signal.throwIfAborted()
  }

  #request(
    span: Span,
    { signal, timeoutMs, noDeadlockWait }: WaitOptions,
    noQueue: boolean,
  ): Promise<Lock> {
    const { name, label } = this.#file
    const options: Draft<AcquireOptions> & { readonly [WITHOUT_HOLDER]: true } = {
      mode: engineModes[span.mode],
      range: span,
      owner: this.owner,
      anyOrder: true,
      noQueue,
      notify: false,
      signal: eitherSignal(signal, this.#end.signal),
      [WITHOUT_HOLDER]: true,
    }
    if (label !== undefined) options.label = label
    if (timeoutMs !== undefined) options.timeoutMs = timeoutMs
    if (noDeadlockWait) options.noDeadlockWait = true
    return this.#space.acquire(name, options)
  }

  /**
   * Converting a piece saves a round trip. But waiting behind another change cannot time out, so none may be
   * running.
   */
  #mayConvert(span: Span): boolean {
    return this.#lastChange === undefined && this.#pieces.touch(span)
  }

  #change(span: Span, limits: WaitOptions): Promise<FileLockGrant> {
    return this.#inTurn(async () => this.#grantOf(span, await this.#pieces.lock(span, limits)))
  }

  #add(span: Span, lock: Lock): FileLockGrant | Promise<FileLockGrant> {
    const granted = { mode: span.mode, start: span.start, end: span.end, lock }
    // Fast path: most ranges touch no other piece, and need no serialization.
    if (this.#lastChange === undefined && !this.#end.signal.aborted && !this.#pieces.touch(span)) {
      this.#pieces.insert(granted)
      return this.#grantOf(span, lock.token)
    }
    return this.#inTurn(async () => {
      if (!this.#end.signal.aborted) {
        return this.#grantOf(span, await this.#pieces.add(granted))
      }
      await lock[Symbol.asyncDispose]()
      throw this.#end.signal.reason
    })
  }

  /** Throws when the file has ended during the call. */
  #grantOf(span: Span, token: Token): FileLockGrant {
    this.#assertUsable()
    if (LockUnlockedError.is(this.#hold.signal.reason)) this.#hold = new ContextAbortController()
    return Object.assign(lockedRangeOf(span.mode, span), { token })
  }

  async #inTurn<Result>(change: () => Promise<Result>): Promise<Result> {
    const before = this.#lastChange
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#lastChange = promise
    try {
      if (before !== undefined) await before
      return await change()
    } catch (error) {
      // After a loss a step may fail in many ways.
      this.#assertUsable()
      throw error
    } finally {
      if (this.#lastChange === promise) this.#lastChange = undefined
      resolve()
    }
  }
}

function ifBusy(error: unknown): undefined {
  if (!LockDeniedError.is(error)) throw error
}
