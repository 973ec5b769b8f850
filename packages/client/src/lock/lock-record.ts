/** The client's record of one lock: it makes the calls on the lock, and follows the node's events. */
import { type Claim, canWrite, forgetsWhatItBlocks } from '@holdfast/lock-engine/rules'
import { defined } from '@holdfast/primitives'
import type { CompletionEvent, LockEnd } from '@holdfast/session'
import {
  type LockCall,
  type LockMode,
  type LockRange,
  type ResourceName,
  textOfName,
  type ValueBlock,
} from '@holdfast/session'
import { queueMicrotask } from '@holdfast/transport/timers'
import { LockLostError, type LockSubject, LockUnlockedError } from '../base/errors.ts'
import { rangeOf } from '../base/name.ts'
import { ContextAbortController, inContext, tellCallback } from '../base/tell-callback.ts'
import type { MovableLockListener, Session } from '../session/session.ts'
import { Conversions } from './conversions.ts'
import type { FirstCall, HandleCallbacks, KeptBy, Phase, Rare } from './lock-record-parts.ts'
import { newerToken } from './lock-record-parts.ts'
import { type Completion, completionOf, type LockHandle } from './lock-handle.ts'
import type { CancelFlags, ConvertFlags, UnlockFlags } from './granted-lock-options.ts'
import { isInVain, TreePlace } from './tree-place.ts'

/** The object behind each lock. `Lock` shows a part of it. */
export class EnqueuedLock implements LockHandle, MovableLockListener {
  number: number
  readonly resource: ResourceName
  /** The session that has the lock. Another session inherits the lock when the connection breaks or the node leaves. */
  home: Session
  /** The mode of the last grant. Before the first grant, the requested mode. */
  #mode: LockMode
  #token: bigint | undefined
  #phase: Phase = 'asked'
  #kept: KeptBy | undefined
  #rare: Rare | undefined

  /** `number` is the session's number of a lock that it has already. */
  constructor(home: Session, resource: ResourceName, mode: LockMode, number?: number) {
    this.number = number ?? home.nextNumber()
    this.resource = resource
    this.home = home
    this.#mode = mode
  }

  /** Creates a lock below this one. */
  newChild(name: string, mode: LockMode): EnqueuedLock {
    const { space, name: own, path = [] } = this.resource
    const child = new EnqueuedLock(this.home, { space, name, path: [...path, own] }, mode)
    this.leaveKept()
    this.#more.place ??= new TreePlace(this)
    child.#more.place = new TreePlace(child, this.#more.place)
    return child
  }

  /** Asks for the lock. `settle` gets the one completion. */
  begin(call: FirstCall, settle: (completion: CompletionEvent) => void, kept?: KeptBy): void {
    this.#kept = kept
    if (call.owner !== undefined) this.#more.owner = call.owner
    this.call(call, settle)
  }

  /** Asks for the lock, for a program that uses this handle from the beginning. */
  enqueue(call: FirstCall, { onCompletion, onBlocking }: HandleCallbacks): void {
    if (onCompletion !== undefined) this.#more.onCompletion = inContext(onCompletion)
    if (onBlocking !== undefined) this.onBlocking(onBlocking)
    this.#more.completion = new Promise((resolve) =>
      this.begin(call, (event) => resolve(completionOf(call, event))),
    )
  }

  /** Takes the lock within this call. Returns false when the caller has to ask the node for it. */
  grantNow(notify: boolean): boolean {
    const request = { lock: this.number, resource: this.resource, mode: this.#mode, notify }
    const token = this.home.grantNow(request, this)
    if (token === undefined) return false
    if (token !== 'no-token') this.#token = token
    this.#phase = 'granted'
    return true
  }

  /** Begins the next use of a kept lock. */
  useKept(kept: KeptBy, token: bigint | undefined): void {
    this.#kept = kept
    this.#token = token
    this.#phase = 'granted'
  }

  /** Frees the lock within this call. Returns false when the caller has to ask the node for it. */
  freeNow(): boolean {
    if (this.#phase !== 'granted' || this.#unlocksPending > 0) return false
    if (this.#kept === undefined) {
      if (!this.home.freeNow(this.number)) return false
    } else {
      if (!this.#isTrusted() || !this.#kept.endUse()) return false
      // The lock gets a new number for its next use, so that late calls on this handle cannot change that use.
      this.#kept = undefined
      this.number = this.home.nextNumber()
    }
    this.#phase = 'unlocked'
    return true
  }

  get #more(): Rare {
    this.#rare ??= {}
    return this.#rare
  }

  get #unlocksPending(): number {
    return this.#rare?.unlocksPending ?? 0
  }

  get completion(): Promise<Completion> {
    const more = this.#more
    more.completion ??= Promise.resolve(this.#grant())
    return more.completion
  }

  /** The completion of the grant, made from the present state of the lock. */
  #grant(): Completion {
    const { number: lock } = this
    const grant = { call: 0, lock, outcome: 'granted', of: 'request', mode: this.#mode } as const
    return defined<Completion>({
      ...grant,
      token: this.#token,
      value: this.value,
      range: this.range,
    })
  }

  /** The unlock that the program waits for. */
  get unlocking(): Promise<void> | undefined {
    return this.#rare?.unlocking
  }

  set unlocking(unlocking: Promise<void> | undefined) {
    this.#more.unlocking = unlocking
  }

  get parentNumber(): number | undefined {
    return this.#rare?.place?.parent
  }

  get owner(): string | undefined {
    return this.#rare?.owner
  }

  get session(): string {
    return this.home.opened.session
  }

  get name(): string {
    return textOfName(this.resource.name)
  }

  get mode(): LockMode | undefined {
    return this.#certain?.mode
  }

  get token(): bigint | undefined {
    const certain = this.#certain
    return certain !== undefined && canWrite(certain.mode) ? this.#token : undefined
  }

  get range(): LockRange | undefined {
    return this.#certain?.range
  }

  get value(): ValueBlock | undefined {
    return this.#rare?.value
  }

  get held(): boolean {
    return this.#phase === 'granted' && !this.#isGoing && this.#isTrusted()
  }

  /** True while an unlock of this lock, or of a subtree that has it, waits for its answer. */
  get #isGoing(): boolean {
    return this.#unlocksPending > 0 || this.#rare?.place?.isGoing === true
  }

  /**
   * `trusted` looks at the clock. When the deadline has passed, it calls `heardLost` before it returns, or
   * `heardMoved` when the second session goes on with the lock.
   */
  #isTrusted(): boolean {
    const { home } = this
    return home.trusted() || (this.home !== home && this.home.trusted())
  }

  get signal(): AbortSignal {
    const more = this.#more
    more.controller ??= new ContextAbortController()
    // A program that has just stood still may ask here first. `held` looks at the clock.
    if (!this.held) this.abort()
    return more.controller.signal
  }

  /**
   * Aborts the signal, if there is one, with the reason for the lock's end. An unlock of this lock does not
   * abort it.
   */
  abort(): void {
    const controller = this.#rare?.controller
    if (controller === undefined || controller.signal.aborted) return
    const isTaken = this.#phase === 'taken' || this.#rare?.place?.isGoing === true
    if (this.lost !== undefined) controller.abort(this.lost)
    else if (isTaken) controller.abort(new LockUnlockedError(this.subject))
  }

  /** The error is created only when the program asks for it, because a program may lose a million locks at once. */
  get lost(): LockLostError | undefined {
    const end = this.#phase
    if (typeof end === 'string') return undefined
    if (end instanceof LockLostError) return end
    const lost = new LockLostError(this.subject, this.#token, end)
    this.#phase = lost
    return lost
  }

  get isUnlocked(): boolean {
    return this.#phase === 'unlocked' || this.#phase === 'taken'
  }

  /** Throws `LockLostError` or `LockUnlockedError` unless the lock is held at this moment. */
  assertHeld(): void {
    if (this.held) return
    if (this.isUnlocked || this.#isGoing) throw new LockUnlockedError(this.subject)
    throw this.lost ?? new LockLostError(this.subject, this.#token, { reason: 'stalled' })
  }

  get subject(): LockSubject {
    return { resource: this.resource, mode: this.#mode }
  }

  convert(mode: LockMode, { range, ...flags }: ConvertFlags = {}): Promise<Completion> {
    const { noQueue = false, queueFair = false, useValue = false } = flags
    return this.#tell({
      ...flags,
      kind: 'convert',
      ...this.#numbers(),
      mode,
      noQueue,
      queueFair,
      useValue,
      ...(range === undefined ? {} : { range: rangeOf(range) }),
    })
  }

  unlock(flags: UnlockFlags = {}): Promise<Completion> {
    return this.#tell({ ...flags, kind: 'unlock', ...this.#numbers() })
  }

  cancel(flags: CancelFlags = {}): Promise<Completion> {
    return this.#tell({ ...flags, kind: 'cancel', ...this.#numbers() })
  }

  onBlocking(callback: (wanted: LockMode) => unknown): () => void {
    const more = this.#more
    more.onBlocking ??= new Map()
    more.onBlocking.set(callback, inContext(callback))
    const already = more.blocked
    if (already !== undefined) queueMicrotask(() => this.#tellBlocking(callback, already))
    return () => void more.onBlocking?.delete(callback)
  }

  #numbers(): { readonly call: number; readonly lock: number } {
    return { call: this.home.nextNumber(), lock: this.number }
  }

  #tell(call: LockCall): Promise<Completion> {
    return new Promise((resolve) => this.call(call, (event) => resolve(completionOf(call, event))))
  }

  /** Makes a call on this lock. `settle` gets the one completion. */
  call(call: LockCall, settle: (completion: CompletionEvent) => void): void {
    const givesUp = call.kind === 'unlock' && call.subtree !== 'below'
    if (givesUp) this.#more.unlocksPending = this.#unlocksPending + 1
    if (call.kind === 'convert') {
      // The completion of the request shows the lock before this conversion, so it is created now.
      void this.completion
      this.#more.conversions ??= this.#newConversions()
    }
    if (call.kind !== 'request') this.leaveKept()
    const finish = (event: CompletionEvent): void => {
      if (givesUp) this.#more.unlocksPending = this.#unlocksPending - 1
      this.#take(call, event)
      const onCompletion = this.#rare?.onCompletion
      if (onCompletion !== undefined) this.#run(() => onCompletion(completionOf(call, event)))
      settle(event)
    }
    const conversions = this.#rare?.conversions
    if (conversions === undefined) this.#send(call, this.#kept ?? this, finish)
    else conversions.put(call, finish)
  }

  #send(call: LockCall, to: MovableLockListener, settle: (event: CompletionEvent) => void): void {
    const isOfTree = call.kind === 'unlock' && call.subtree !== undefined && !isInVain(call)
    const finish = (isOfTree ? this.#rare?.place?.beginUnlock(settle) : undefined) ?? settle
    this.home.call(call, to, finish)
  }

  #newConversions(): Conversions {
    return new Conversions({
      home: () => this.home,
      claim: () => this.claim,
      send: (call, settle) => this.#send(call, this, settle),
    })
  }

  /** Stops keeping a lock that the program converts, cancels or unlocks itself. The present use is its last. */
  leaveKept(): void {
    this.#kept?.leave()
  }

  get claim(): Claim {
    return { mode: this.#mode, range: this.#rare?.range }
  }

  /** How many conversions have no answer. */
  get conversions(): number {
    return this.#rare?.conversions?.size ?? 0
  }

  get #certain(): Claim | undefined {
    if (this.#phase === 'asked') return undefined
    return this.#rare?.conversions?.certain ?? this.claim
  }

  /** Notes the state of the lock after a call. The session reports separately when the lock is gone. */
  #take(call: LockCall, event: CompletionEvent): void {
    if (event.outcome === 'granted') this.#takeGrant(call, event)
    else if (this.#phase !== 'asked') this.#takeFailure(event)
    else if (call.kind === 'request' || call.kind === 'adopt') this.#rare?.place?.leave()
  }

  /** A conversion may fail after it has given up its old mode, or after a former session has carried it out. */
  #takeFailure({ mode, range, token }: CompletionEvent): void {
    if (mode === undefined) return
    if (this.#rare !== undefined || range !== undefined) this.#more.range = range
    if (mode !== this.#mode || token !== undefined) this.#token = newerToken(this.#token, token)
    if (mode === this.#mode) return
    this.#mode = mode
    this.#forgetBlocked()
  }

  /** Forgets which mode is blocked. The node will send a new notice. */
  #forgetBlocked(): void {
    if (this.#rare !== undefined) this.#rare.blocked = undefined
  }

  #takeGrant(call: LockCall, event: CompletionEvent): void {
    const { mode = 'mode' in call ? call.mode : this.#mode, token, range, value, demoted } = event
    if (demoted === true || forgetsWhatItBlocks(this.claim, { mode, range })) this.#forgetBlocked()
    if (this.#phase === 'asked') this.#phase = 'granted'
    this.#mode = mode
    this.#token = newerToken(this.#token, token)
    if (this.#rare !== undefined || range !== undefined) this.#more.range = range
    if (value !== undefined) this.#more.value = value
    if (call.kind !== 'adopt') return
    this.#more.completion ??= Promise.resolve(completionOf(call, event))
  }

  heardMoved(home: Session): void {
    this.home = home
    this.#rare?.place?.takeAlong()
  }

  heardUnlocked(): void {
    // A program that unlocked this lock itself needs no news of that.
    this.#phase = this.#unlocksPending > 0 ? 'unlocked' : 'taken'
    this.#rare?.place?.leave()
    this.abort()
  }

  heardLost(end: LockEnd): void {
    // A discarded lock is lost with the call, and again with the node's event.
    if (typeof this.#phase === 'string') this.#phase = end
    this.#rare?.place?.leave()
    this.abort()
  }

  heardBlocking(wanted: LockMode): void {
    this.#more.blocked = wanted
    for (const [callback] of this.#more.onBlocking ?? []) this.#tellBlocking(callback, wanted)
  }

  #tellBlocking(callback: unknown, wanted: LockMode): void {
    this.#run(() => this.#rare?.onBlocking?.get(callback)?.(wanted))
  }

  /** A callback may fail because the lock was lost or unlocked meanwhile. That is no error of the callback. */
  #run(callback: () => unknown): void {
    tellCallback(callback, (error) => {
      if (LockLostError.is(error) || LockUnlockedError.is(error)) return
      this.home.onCallbackError(error)
    })
  }
}
