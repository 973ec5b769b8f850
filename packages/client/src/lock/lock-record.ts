/** The client's record of one lock: it makes the calls on the lock, and follows the node's events. */

import {
  type Claim,
  canWrite,
  forgetsWhatItBlocks,
  isDown,
  whileConverting,
} from '@holdfast/lock-engine/internal'
import { textOfName } from '@holdfast/session'
import type {
  CompletionEvent,
  LockCall,
  LockEnd,
  LockListener,
  LockMode,
  LockRange,
  ResourceName,
  ValueBlock,
} from '@holdfast/session/internal'
import { ContextAbortController, inContext, inSequence } from '../base/callbacks.ts'
import { withCallerStack, withoutStack } from '../base/caller-stack.ts'
import { shareClass } from '../base/copies.ts'
import { LockLostError, type LockSubject, LockUnlockedError } from '../base/errors.ts'
import type { Task } from '../session/running-tasks.ts'
import type { Session } from '../session/session.ts'
import type { Waiter } from '../session/task-reporter.ts'
import { BlockingNotices, type Notice, runLockCallback } from './blocking-notices.ts'
import type { CancelFlags, ConvertFlags, UnlockFlags } from './granted-lock-options.ts'
import { type Completion, completionOf, grantOf, type LockHandle } from './lock-handle.ts'
import {
  type Extras,
  type FirstCall,
  type HandleCallbacks,
  type KeptLockLink,
  newerToken,
  type Phase,
  termsOf,
  withOwnValue,
} from './lock-record-parts.ts'
import { LockTreeNode, willBeRefused, willKeep } from './lock-tree-node.ts'
import { lockOptions, OF_CANCEL, OF_UNLOCK } from './option-names.ts'
import { PendingCall, type Settler } from './pending-call.ts'
import { traceEnd } from './traces.ts'

/** The state behind each lock. `enqueue` returns it as a `LockHandle`, and `acquire` wraps it in a `Lock`. */
export class LockRecord implements LockHandle, LockListener {
  number: number
  readonly resource: ResourceName
  readonly home: Session

  /** The mode of the last grant, or the requested one before the first grant. */
  lastMode: LockMode
  #token: bigint | undefined
  #phase: Phase = 'requested'
  /** How many unlocks have no answer yet. */
  #unlocksPending = 0
  #kept: KeptLockLink | undefined
  #extras: Extras | undefined

  /** Only the next use of a kept lock gives a `number`, because the session has that lock already. */
  constructor(home: Session, resource: ResourceName, mode: LockMode, number?: number) {
    this.number = number ?? home.machine.nextNumber()
    this.resource = resource
    this.home = home
    this.lastMode = mode
  }

  /** Creates a lock below this one. */
  newChild(name: string, mode: LockMode): LockRecord {
    const { space, name: own, path = [] } = this.resource
    const child = new LockRecord(this.home, { space, name, path: [...path, own] }, mode)
    this.#kept?.leave()
    this.#ensureExtras().treeNode ??= new LockTreeNode(this)
    child.#ensureExtras().treeNode = new LockTreeNode(child, this.#ensureExtras().treeNode)
    return child
  }

  /** Asks for the lock. */
  begin(call: FirstCall, settler: Settler, kept?: KeptLockLink, waiter?: Waiter): void {
    this.#kept = kept
    if (call.owner !== undefined) this.#ensureExtras().owner = call.owner
    this.call(call, settler, waiter)
  }

  /** Asks for the lock, for a program that uses this handle from the beginning. */
  enqueue(call: FirstCall, { onCompletion, onBlocking }: HandleCallbacks): void {
    if (onCompletion !== undefined) this.#ensureExtras().onCompletion = inContext(onCompletion)
    if (onBlocking !== undefined) this.onBlocking(onBlocking)
    if (call.owner !== undefined) this.#ensureExtras().owner = call.owner
    this.#ensureExtras().completion = this.#callAndWait(call)
  }

  /** Takes the lock synchronously. Returns false when the caller has to send a request. */
  grantNow(notify: boolean, label: string | undefined): boolean {
    const request = { lock: this.number, resource: this.resource, mode: this.lastMode, notify }
    const token = this.home.grantNow(label === undefined ? request : { ...request, label }, this)
    if (token === undefined) return false
    if (token !== 'no-token') this.#token = token
    this.#phase = 'granted'
    return true
  }

  /** Begins the next use of a kept lock. */
  useKept(kept: KeptLockLink, token: bigint | undefined): void {
    this.#kept = kept
    this.#token = token
    this.#phase = 'granted'
  }

  /** Frees the lock synchronously. Returns false when the caller has to send an unlock. */
  freeNow(): boolean {
    if (this.#phase !== 'granted' || this.#unlocksPending > 0) return false
    if (this.#kept === undefined) {
      if (!this.home.freeNow(this.number)) return false
    } else {
      if (!this.home.isLeaseValid() || !this.#kept.endUse()) return false
      // The lock gets a new number for its next use, so that late calls on this handle cannot change that use.
      this.#kept = undefined
      this.number = this.home.machine.nextNumber()
    }
    this.#phase = 'unlocked'
    // Only this thread could grant the lock again, so this is early enough.
    if (this.#extras?.controller !== undefined) this.abortSignal()
    this.#extras?.onEnd?.()
    traceEnd(this, this.lastMode)
    return true
  }

  /** Adds a callback for the unlock or loss of a granted lock. */
  onEnd(callback: () => void): void {
    if (this.#phase !== 'granted') callback()
    else this.#ensureExtras().onEnd = inSequence(this.#extras?.onEnd, callback)
  }

  #ensureExtras(): Extras {
    this.#extras ??= {}
    return this.#extras
  }

  get completion(): Promise<Completion> {
    const extras = this.#ensureExtras()
    extras.completion ??= Promise.resolve(grantOf(this, this.lastMode, this.#token))
    return extras.completion
  }

  get parentNumber(): number | undefined {
    return this.#extras?.treeNode?.parent
  }

  get owner(): string | undefined {
    return this.#extras?.owner
  }

  /** The innermost task in whose async context the program has asked for this lock. */
  get caller(): Task | undefined {
    return this.#extras?.caller
  }

  set caller(task: Task) {
    this.#ensureExtras().caller = task
  }

  get isBlocking(): boolean {
    return this.#extras?.blocked !== undefined
  }

  get session(): string {
    return this.home.machine.nameOf(this.number) ?? this.home.opened.session
  }

  get name(): string {
    return textOfName(this.resource.name)
  }

  get mode(): LockMode | undefined {
    return this.#certainClaim()?.mode
  }

  get token(): bigint | undefined {
    const certain = this.#certainClaim()
    return certain !== undefined && canWrite(certain.mode) ? this.#token : undefined
  }

  get range(): LockRange | undefined {
    return this.#certainClaim()?.range
  }

  get value(): ValueBlock | undefined {
    return this.#extras?.value
  }

  get held(): boolean {
    return this.#phase === 'granted' && !this.#isUnlocking && this.home.isLeaseValid()
  }

  get isInUse(): boolean {
    if (this.#phase !== 'granted') return this.#extras?.onUnused !== undefined
    return this.lastMode !== 'NL' && !this.#isUnlocking
  }

  /** Reports the loss of this lock and those below it, and ends their waiting calls. `free` runs at `endUse`. */
  revoke(end: LockEnd, free: () => void): void {
    this.#ensureExtras().onUnused = free
    for (const lock of [this, ...this.#descendants]) {
      if (lock.#phase === 'requested' || lock.pendingConversions > 0) void lock.cancel()
      lock.heardLost(end)
    }
  }

  /** The program has unlocked a lost lock, so the work under it has ended. */
  endUse(): void {
    const free = this.#extras?.onUnused
    this.#endUseBelow()
    this.#extras?.treeNode?.leave()
    if (this.#extras !== undefined) this.#extras.onUnused = undefined
    free?.()
    this.home.onUnused(this.number)
  }

  /** A node refuses the unlock of a parent while it has a lost lock below it. */
  #endUseBelow(): void {
    for (const lock of this.#descendants.toReversed())
      if (typeof lock.#phase !== 'string' && !this.home.host.tasks.hasTaskOf(lock)) lock.endUse()
  }

  get #descendants(): readonly LockRecord[] {
    return (this.#extras?.treeNode?.descendants ?? []) as readonly LockRecord[]
  }

  /** Asks the work under a held lock to stop. */
  askToStop(reason: Error): void {
    this.#ensureExtras().stop ??= reason
    this.#extras?.onStop?.(reason)
    this.abortSignal()
  }

  /** For locks that share one signal, which is cheaper than a signal for each. */
  onStop(callback: (reason: Error) => void): void {
    this.#ensureExtras().onStop = callback
  }

  /** True while an unlock of this lock, or of a subtree that has it, waits for its answer. */
  get #isUnlocking(): boolean {
    return this.#unlocksPending > 0 || this.#extras?.treeNode?.isUnlockingAbove === true
  }

  get signal(): AbortSignal {
    const extras = this.#ensureExtras()
    extras.controller ??= new ContextAbortController()
    // This may be the program's first access after a stall. `held` checks the lease.
    if (!this.held || extras.stop) this.abortSignal()
    return extras.controller.signal
  }

  /** Aborts the signal, if there is one, and if the hold ends or its work is asked to stop. */
  abortSignal(): void {
    const controller = this.#extras?.controller
    if (controller === undefined || controller.signal.aborted) return
    const reason = this.lostError() ?? this.#extras?.stop
    if (reason !== undefined) controller.abort(reason)
    else if (this.isUnlocked || this.#isUnlocking)
      controller.abort(withoutStack(() => new LockUnlockedError(this.subject())))
  }

  /** The error is created only when the program asks for it, because a program may lose a million locks at once. */
  lostError(): LockLostError | undefined {
    const end = this.#phase
    if (typeof end === 'string') return undefined
    if (end instanceof LockLostError) return end
    const lost = new LockLostError(this.subject(), this.#token, end, this.home.adviceOn(end))
    this.#phase = lost
    return lost
  }

  get isUnlocked(): boolean {
    return this.#phase === 'unlocked'
  }

  /** True if the lock is lost or unlocked. */
  get isGone(): boolean {
    return this.#phase !== 'granted' && this.#phase !== 'requested'
  }

  /** Throws `LockLostError` or `LockUnlockedError` unless the lock is held at this moment. */
  assertHeld(): void {
    if (this.held) return
    const lost = this.lostError()
    if (lost !== undefined) throw withCallerStack(lost)
    if (this.isUnlocked || this.#isUnlocking) throw new LockUnlockedError(this.subject())
    throw new LockLostError(this.subject(), this.#token, { reason: 'stalled' })
  }

  /** The same before a call. A call does not rely on the lease, so a long loop of them need not check it (C8). */
  assertUsable(): void {
    const isBlocked = this.#phase === 'granted' && this.home.machine.failover.isBlocked
    if (!isBlocked || this.#isUnlocking) this.assertHeld()
  }

  subject(): LockSubject {
    return { resource: this.resource, mode: this.lastMode }
  }

  convert(mode: LockMode, flags: ConvertFlags = {}): Promise<Completion> {
    return this.#callAndWait({ ...termsOf(flags), kind: 'convert', ...this.#numbers(), mode })
  }

  unlock(flags: UnlockFlags = {}): Promise<Completion> {
    if (typeof this.#phase !== 'string' && flags.subtree !== 'below') this.endUse()
    return this.#callAndWait({
      ...lockOptions(flags, OF_UNLOCK),
      kind: 'unlock',
      ...this.#numbers(),
    })
  }

  cancel(flags: CancelFlags = {}): Promise<Completion> {
    return this.#callAndWait({
      ...lockOptions(flags, OF_CANCEL),
      kind: 'cancel',
      ...this.#numbers(),
    })
  }

  onBlocking(callback: (wanted: LockMode, range?: LockRange) => unknown): () => void {
    return this.notices.add(callback, this.#extras?.blocked)
  }

  get notices(): BlockingNotices {
    const extras = this.#ensureExtras()
    extras.notices ??= new BlockingNotices(this)
    return extras.notices
  }

  #numbers(): { readonly call: number; readonly lock: number } {
    return { call: this.home.machine.nextNumber(), lock: this.number }
  }

  #callAndWait(given: LockCall): Promise<Completion> {
    return new Promise((resolve) => {
      const settle: Settler['settle'] = (end, call) => resolve(completionOf(call, end))
      this.call(withOwnValue(given), { settle }, resolve)
    })
  }

  /** Makes a call on this lock. */
  call(call: LockCall, settler: Settler, waiter?: Waiter): void {
    const pending = new PendingCall(call, this, this.#kept ?? this, settler)
    pending.waiter = waiter
    const givesUp = call.kind === 'unlock' && call.subtree !== 'below'
    if (givesUp && this.#extras?.treeNode !== undefined) this.#endUseBelow()
    if (givesUp) this.#unlocksPending += 1
    pending.isDown = call.kind === 'convert' && this.#noteConversion(call)
    // A use in which the program converts, cancels or unlocks a kept lock is its last.
    if (call.kind !== 'request') this.#kept?.leave()
    // Invariant: the signal has aborted before the unlock is sent. A signal that nobody has read costs nothing.
    if (givesUp && this.#extras?.controller && !willKeep(call, this.#descendants))
      this.abortSignal()
    const freesSubtree =
      call.kind === 'unlock' && call.subtree !== undefined && !willBeRefused(call)
    const treeNode = freesSubtree ? this.#extras?.treeNode : undefined
    if (treeNode) pending.onEnd = treeNode.beginUnlock((end) => this.onCompleted(pending, end))
    this.home.call(pending)
  }

  /** Notes the state of the lock after a call. The session reports separately when the lock is gone. */
  onCompleted({ call, settler }: PendingCall, event: CompletionEvent): void {
    if (call.kind === 'unlock' && call.subtree !== 'below') this.#unlocksPending -= 1
    if (call.kind === 'convert')
      this.#extras?.conversions?.splice(this.#extras.conversions.indexOf(call), 1)
    this.#extras?.notices?.onGrant()
    if (event.outcome === 'granted') this.#applyGrant(call, event)
    else if (this.#phase !== 'requested' && event.mode) this.#applyFailure(event.mode, event)
    else if (this.#phase === 'requested' && (call.kind === 'request' || call.kind === 'adopt'))
      this.#extras?.treeNode?.leave()
    const onCompletion = this.#extras?.onCompletion
    const end = onCompletion ? this.home.unlessExpired(event) : event
    if (onCompletion) runLockCallback(this, () => onCompletion(completionOf(call, end)))
    settler.settle(end, call)
  }

  /** Returns true for a down-conversion, however the pending ones end. */
  #noteConversion(call: Extract<LockCall, { readonly kind: 'convert' }>): boolean {
    // The completion of the request shows the lock before this conversion, so it is created now.
    void this.completion
    const from = this.#certainClaim() ?? this.claim
    const extras = this.#ensureExtras()
    if (extras.conversions === undefined) extras.conversions = [call]
    else extras.conversions.push(call)
    return isDown(from, { mode: call.mode, range: call.range ?? from.range })
  }

  /** The mode and the range by the last answer. */
  get claim(): Claim {
    return { mode: this.lastMode, range: this.#extras?.range }
  }

  /** How many conversions have no answer. */
  get pendingConversions(): number {
    return this.#extras?.conversions?.length ?? 0
  }

  /** What the program can rely on, however its pending conversions end. */
  #certainClaim(): Claim | undefined {
    if (this.#phase === 'requested') return undefined
    let certain = this.claim
    for (const one of this.#extras?.conversions ?? []) certain = whileConverting(certain, one)
    return certain
  }

  /** A conversion may fail after it has given up its old mode, or after a lost master has carried it out. */
  #applyFailure(mode: LockMode, { range, token }: CompletionEvent): void {
    if (this.#extras !== undefined || range !== undefined) this.#ensureExtras().range = range
    if (mode !== this.lastMode || token !== undefined) this.#token = newerToken(this.#token, token)
    if (mode === this.lastMode) return
    this.lastMode = mode
    // The node will send a new notice.
    if (this.#extras !== undefined) this.#extras.blocked = undefined
  }

  #applyGrant(call: LockCall, event: CompletionEvent): void {
    const { token, range, value, demoted } = event
    const mode = event.mode ?? ('mode' in call ? call.mode : this.lastMode)
    if (this.#extras?.blocked && (demoted || forgetsWhatItBlocks(this.claim, { mode, range })))
      this.#extras.blocked = undefined
    if (this.#phase === 'requested') this.#phase = 'granted'
    this.lastMode = mode
    this.#token = newerToken(this.#token, token)
    if (this.#extras !== undefined || range !== undefined) this.#ensureExtras().range = range
    if (value !== undefined) this.#ensureExtras().value = value
    if (call.kind !== 'adopt') return
    this.#ensureExtras().completion ??= Promise.resolve(completionOf(call, event))
  }

  heardUnlocked(): void {
    this.#end('unlocked')
    // No listener can run any more. In a burst this record would keep them until a full collection.
    if (this.#extras && this.#unlocksPending > 0 && this.#phase === 'unlocked')
      this.#extras.controller = undefined
    this.#extras?.notices?.clear()
  }

  heardLost(end: LockEnd): void {
    this.#end(end, end)
  }

  #end(phase: Phase, loss?: LockEnd): void {
    const wasGranted = this.#phase === 'granted'
    // A loss stays: another one follows `leave` with `discard`, and an unlock follows `maxHoldMs`.
    if (typeof this.#phase === 'string') this.#phase = phase
    this.#extras?.onEnd?.()
    if (!wasGranted || loss === undefined) this.#extras?.treeNode?.leave()
    if (wasGranted) traceEnd(this, this.lastMode, loss)
    if (this.#extras !== undefined) this.abortSignal()
  }

  heardBlocking(wanted: LockMode, range?: LockRange): void {
    const notice: Notice = range === undefined ? [wanted] : [wanted, range]
    this.#ensureExtras().blocked = notice
    this.#extras?.notices?.onNotice(notice)
  }
}
shareClass('LockRecord', LockRecord)
