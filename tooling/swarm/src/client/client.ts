/**
 * A virtual client: a process that has one session at a time and uses locks in it. The real session state
 * machine determines when its lease expires. `lock-table.ts` tracks what the client believes about each lock.
 */

import type { Millis } from '@holdfast/primitives'
import type { SessionOutput } from '@holdfast/session'
import type { LockCall, PlainCall } from '@holdfast/session/internal'
import type { Completion } from '../base/completion.ts'
import { inputOf, keepsOrder, numberOf } from './call-fields.ts'
import type {
  AdoptOptions,
  CancelOptions,
  Client,
  ClientLock,
  ClientSetup,
  ConvertOptions,
  LeaveSpaceOptions,
  LoopPings,
  OpenCall,
  OpenSpaceOptions,
  PurgeOptions,
  RequestOptions,
  UnlockOptions,
} from './contract.ts'
import { ClientLockTable } from './lock-table.ts'
import { ClientProcess, ROUNDING_MS } from './process.ts'
import { ResponseHandler } from './response-handler.ts'
import { VirtualSession } from './session.ts'

export function createClient(setup: ClientSetup): Client {
  return new VirtualClient(setup)
}

class VirtualClient implements Client {
  readonly name: string
  readonly openCalls = new Map<number, OpenCall>()
  readonly #setup: ClientSetup
  readonly #process: ClientProcess
  readonly #table: ClientLockTable
  readonly #responses: ResponseHandler
  #session: VirtualSession | undefined
  /** How many sessions the client has tried to open. */
  #sessionCount = 0
  /** True when the session is open and its node can grant locks. */
  #isOpen = false
  /** True when new locks belong in another session, because the node is shutting down. */
  retired = false

  constructor(setup: ClientSetup) {
    const { name, tell, now } = setup
    this.name = name
    this.#setup = setup
    this.#process = new ClientProcess({ ...setup, guardMs: setup.limits.guardMs })
    this.#table = new ClientLockTable({ client: name, tell, now })
    this.#responses = new ResponseHandler(this, this.#table, setup)
  }

  get locks(): ReadonlyMap<number, ClientLock> {
    return this.#table.locks
  }

  get trusted(): boolean {
    return this.#isOpen && this.#session?.isTrusted === true
  }

  get connected(): boolean {
    return this.#session !== undefined
  }

  get node(): string | undefined {
    return this.#session?.transport.connection?.node
  }

  get isFailingOver(): boolean {
    return this.#session?.transport.isFailingOver === true
  }

  get #incarnation(): string {
    return this.#session?.transport.connection?.incarnation ?? ''
  }

  open(): boolean {
    if (this.#session !== undefined) return true
    this.#sessionCount += 1
    const session: VirtualSession = new VirtualSession({
      ...this.#setup,
      process: this.#process,
      life: this.#sessionCount,
      numbers: this.#table.numbers,
      hear: (output) => this.#onOutput(output, session),
      onExpired: () => this.#session === session && this.#onExpired(session),
      // A stalled client has not seen the grants that have just become orphans.
      onStopped: () => this.#process.runs || this.#table.mayHaveLeft(this.#incarnation),
      onRouteCut: () => this.#reportPossibleOrphans(),
      onFailover: () => this.#table.failedOver(),
    })
    if (session.transport.connection === undefined) session.cut(undefined)
    else this.#session = session
    return this.connected
  }

  request(options: RequestOptions): ClientLock {
    const { mode, persistent, noQueue, range, parent, ...rest } = options
    const lock = this.#table.add(options, this.#session?.trust)
    const call = this.#nextCall('request')
    const { keep, notify } = options
    this.#table.pend(lock, { call, kind: 'request', mode, persistent, keep, notify })
    if (!noQueue && keepsOrder(options) && this.#session?.canGrant === true) {
      const { belief } = lock
      this.#setup.tell.onAsk({ at: this.#setup.now(), belief, mode, range })
    }
    const given = { ...(persistent === undefined ? {} : { persistent }), ...(range && { range }) }
    const named = { kind: 'request', call, lock: lock.lock } as const
    this.#send({ ...named, mode, noQueue, ...given, ...numberOf(parent), ...rest }, parent)
    return lock
  }

  adopt({ parent, ...options }: AdoptOptions): ClientLock {
    const { mode, persistent } = options
    const lock = this.#table.add(
      parent === undefined ? options : { ...options, parent },
      this.#session?.trust,
    )
    const call = this.#nextCall('adopt')
    this.#table.pend(lock, { call, kind: 'adopt', mode, persistent })
    this.#setup.tell.onAdopting(lock.belief, 'asked')
    this.#send({ kind: 'adopt', call, lock: lock.lock, ...numberOf(parent), ...options }, parent)
    return lock
  }

  convert(lock: ClientLock, options: ConvertOptions): void {
    const before = lock.granted
    if (before === undefined || lock.pending !== undefined) return
    if (lock.unlocking || !this.#has(lock)) return
    const { value, ...rest } = options
    const { mode, persistent, invalidate } = options
    const call = this.#nextCall('convert')
    lock.uses?.end()
    lock.uses = undefined
    this.#table.pend(lock, { call, kind: 'convert', mode, persistent })
    const writes = this.#table.leaves(lock, before, options)
    const useValue = lock.useValue && invalidate !== true
    const written = writes && useValue ? { value } : {}
    this.#send({ kind: 'convert', call, lock: lock.lock, ...rest, useValue, ...written }, lock)
  }

  unlock(lock: ClientLock, options: UnlockOptions): void {
    if (!this.#has(lock) || (lock.unlocking && options.force !== true)) return
    const call = this.#nextCall('unlock', { subtree: options.subtree })
    this.#table.gives(lock, options, this.#incarnation)
    this.#send({ kind: 'unlock', call, lock: lock.lock, ...options }, lock)
  }

  /**
   * False when the lock was lost while the client was stalled. A scheduled action on the lock then comes too
   * late.
   */
  #has(lock: ClientLock): boolean {
    return this.locks.get(lock.lock) === lock
  }

  rest(lock: ClientLock): boolean {
    return lock.uses?.endUse() === true
  }

  useAgain(lock: ClientLock): boolean {
    if (!lock.uses?.isReady || !this.#has(lock) || this.#session?.isTrusted !== true) return false
    lock.uses.next()
    this.#table.usesAgain(lock)
    return true
  }

  cancel(lock: ClientLock, options: CancelOptions = {}): void {
    if (!this.#has(lock) || !this.#table.cancels(lock, options)) return
    const call = this.#nextCall('cancel')
    this.#send({ kind: 'cancel', call, lock: lock.lock, ...options }, lock)
  }

  openSpace(options: OpenSpaceOptions): void {
    this.#send({ kind: 'open-space', call: this.#nextCall('open-space'), ...options })
  }

  leaveSpace(options: LeaveSpaceOptions): void {
    const call = this.#nextCall('leave-space', { dropped: this.#table.abandons(options) })
    this.#send({ kind: 'leave-space', call, ...options })
  }

  purge(options: PurgeOptions): void {
    this.#setup.tell.onPurging(options, 'asked')
    const call = this.#nextCall('purge', { purge: options })
    this.#send({ kind: 'purge', call, ...options })
  }

  later(delayMs: Millis, action: () => void): void {
    const session = this.#session
    if (session === undefined) return
    this.#setup.at(this.#setup.now() + delayMs, () =>
      this.#process.whenRunning(() => {
        if (this.#session === session) action()
      }),
    )
  }

  retire(): void {
    this.retired = true
    for (const lock of [...this.locks.values()]) {
      if (lock.granted === undefined && lock.parent === undefined) this.cancel(lock)
    }
    this.#closeWhenIdle()
  }

  #closeWhenIdle(): void {
    if (this.retired && this.locks.size + this.openCalls.size === 0) this.close()
  }

  close(): void {
    this.#session?.put({ kind: 'close' })
  }

  cut(): void {
    this.#session?.transport.cutRoute()
  }

  cutSilently(): void {
    this.#session?.transport.connection?.cut(undefined)
  }

  breakFailovers(isOn: boolean): void {
    if (this.#session !== undefined) this.#session.transport.breaksFailovers = isOn
    this.cut()
  }

  crash(notifyAfterMs: number | undefined): void {
    this.#process.restart()
    this.#end(notifyAfterMs)
  }

  block(lengthMs: Millis): void {
    if (!this.#setup.hasThread) {
      this.hang(lengthMs)
      return
    }
    this.#process.block(lengthMs)
    this.#reportPossibleOrphans()
    this.#session?.block()
  }

  loop(lengthMs: Millis, pings: LoopPings = 'own'): void {
    const session = this.#session
    if (!this.trusted || !this.#process.runs) return
    this.#process.block(lengthMs)
    this.#reportPossibleOrphans()
    session?.loop(pings, () => this.#session === session && this.#table.reliesAgain())
  }

  hang(lengthMs: Millis): void {
    this.#process.hang(lengthMs)
    this.#reportPossibleOrphans()
    const session = this.#session
    if (session === undefined || !session.holdsLocks) return
    // While the process is stalled, nothing can renew its session lease.
    this.#setup.at(Math.max(session.trust.until + ROUNDING_MS, this.#setup.now()), () => {
      // It may have unlocked between two stalls, and a session without locks needs no lease.
      const isOver = !this.#process.runs && !session.isTrusted && session.holdsLocks
      if (isOver && this.#session === session) this.#expireWhileStalled(session)
    })
  }

  suspend(lengthMs: Millis): void {
    if (!this.#process.runs) return
    this.#process.suspend(lengthMs)
    this.hang(lengthMs)
    this.#session?.wake()
  }

  stepClock(byMs: Millis): void {
    this.#process.stepClock(byMs)
    this.#session?.wake()
  }

  /** The locks are lost from now on, although the process only learns this when it runs again. */
  #expireWhileStalled(session: VirtualSession): void {
    session.expectEnd()
    this.#endLocks()
  }

  #onOutput(output: SessionOutput, session: VirtualSession): void {
    const { behaviour } = this.#setup
    switch (output.kind) {
      case 'ready':
        this.#awaitAuthority()
        break
      case 'authority':
        if (this.#isOpen) break
        this.#isOpen = true
        behaviour.onOpened(this)
        break
      case 'completed':
        this.#onCompleted(output.completion, session)
        break
      case 'answered':
        if (output.answer === undefined) this.openCalls.delete(output.asked.call.call)
        else this.#responses.onAnswer(output.answer)
        break
      case 'blocking': {
        const lock = this.locks.get(output.lock)
        if (lock?.uses?.isIdle === true) this.unlock(lock, {})
        else if (lock !== undefined) {
          lock.uses?.end()
          behaviour.onBlocking(this, lock, output.mode)
        }
        break
      }
      case 'lost':
        if (output.end.reason === 'lockspace-left') this.#table.dropNumber(output.lock)
        else if (!session.hasEnded) this.#onRevoked(output.lock)
        break
      case 'leaving':
        if (this.#setup.outliveMs === undefined) behaviour.onLeaving?.(this)
        break
      case 'ended':
        // The node may or may not learn that the client knows of the end.
        this.#end(this.#setup.deliversClose || this.#setup.random.chance(3, 4) ? 0 : undefined)
        break
    }
  }

  #onRevoked(number: number): void {
    const lock = this.locks.get(number)
    if (lock !== undefined) this.#table.lose(lock, this.#incarnation)
  }

  #onCompleted(completion: Completion, session: VirtualSession): void {
    const { call, lock, outcome } = completion
    // `ended` reports the calls that end with the session.
    if (this.openCalls.has(call) && !session.hasEnded) {
      this.#table.orphans.onCompletion(completion, this.#incarnation)
      this.#setup.tell.onCompleted(completion)
      this.#responses.onCompletion(completion)
      this.#closeWhenIdle()
    } else if (outcome === 'granted' && !this.locks.has(lock)) {
      // The lock table was cleared when the node expired the session, but the session held nothing and has
      // failed over.
      session.put({ kind: 'call', call: { kind: 'unlock', call: session.nextNumber(), lock } })
    }
  }

  /** As long as the node cannot grant locks, its client may go to another node. */
  #awaitAuthority(): void {
    if (this.#isOpen || this.#session?.canGrant === true) return
    this.#setup.behaviour.onNoAuthority?.(this)
    this.later(this.#setup.limits.pingMsMax, () => this.#awaitAuthority())
  }

  #end(notifyAfterMs: number | undefined): void {
    const session = this.#session
    if (session === undefined) return
    this.#endLocks()
    this.#session = undefined
    session.end(notifyAfterMs)
    this.#isOpen = false
    this.retired = false
    this.#process.whenRunning(() => this.#setup.behaviour.onEnded(this))
  }

  #onExpired(session: VirtualSession): void {
    if (!session.isTrusted) this.#endLocks()
  }

  /**
   * When the connection is broken and the client is stalled, the node may end the session unnoticed. The
   * client may still fail over when it resumes, so its lock table is kept.
   */
  #reportPossibleOrphans(): void {
    const isCut = this.#session?.transport.connection?.isOpen === false
    if (isCut && !this.#process.runs) this.#table.mayHaveLeft(this.#incarnation)
  }

  #endLocks(): void {
    this.#table.end(this.#incarnation, this.isFailingOver)
    this.openCalls.clear()
  }

  #nextCall(kind: string, more: Omit<OpenCall, 'kind' | 'since'> = {}): number {
    const call = this.#session?.nextNumber() ?? 0
    this.openCalls.set(call, { kind, since: this.#setup.now(), ...more })
    return call
  }

  #send(call: LockCall | PlainCall, lock?: ClientLock): void {
    this.#session?.put(inputOf(call, lock))
  }
}
