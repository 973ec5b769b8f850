import type { Instant } from '@holdfast/primitives'
import type { Noted, Pending } from '@holdfast/session/internal'
import type { WatchedCall } from '../base/call-watcher.ts'
import { rejectAtCaller } from '../base/caller-stack.ts'
import { ConnectError, type LockSubject, LockTimeoutError } from '../base/errors.ts'
import { TIME_IS_UP, timeoutClock, type WaitOptions } from '../base/waiting.ts'
import { endOverdue } from './overdue.ts'
import type { SessionManager } from './session-manager.ts'

/** How long a call whose time is up from the start waits for the answer to its one attempt, in ms. */
const ATTEMPT_MS = 1_000

/** A call that may wait in the scheduler, with its promise. Its timeout and signal count from the call. */
export abstract class WaitingCall<Result> implements Pending, WatchedCall {
  before: WatchedCall | undefined
  behind: WatchedCall | undefined
  watch: WatchedCall['watch']
  readonly deadline: Instant | undefined
  readonly signal: AbortSignal | undefined
  protected readonly manager: SessionManager
  protected readonly isOneAttempt: boolean
  protected noted: Noted | undefined
  /** Absent once the call has ended. It also rejects, which saves a function for each call that waits. */
  protected resolve: ((outcome: Result | Promise<Result>) => void) | undefined

  constructor(manager: SessionManager, { signal, timeoutMs }: WaitOptions) {
    this.manager = manager
    this.signal = signal
    this.isOneAttempt = typeof timeoutMs === 'number' && timeoutMs <= 0
    if (timeoutMs !== undefined)
      this.deadline = timeoutClock.now() + (this.isOneAttempt ? ATTEMPT_MS : Number(timeoutMs))
  }

  abstract begin(): void
  protected abstract subject(): LockSubject
  /** A failover or a view change delays the node's timeout, also for a lock that is merely busy. */
  protected findHolder?(): Promise<string | undefined> | undefined

  protected wait(mayPoll: boolean): Promise<Result> {
    const { manager, signal } = this
    manager.watcher.add(this, mayPoll && signal !== undefined && manager.pollsNextSignal)
    return new Promise((resolve) => {
      this.resolve = resolve
    })
  }

  protected get leftMs(): number {
    if (this.isOneAttempt) return 0
    return Math.max(TIME_IS_UP, Math.round((this.deadline ?? Infinity) - timeoutClock.now()))
  }

  handleEvent(): void {
    this.manager.keepAlive()
    this.failInChunk(this.signal?.reason)
  }

  /** The node enforces the timeout only while it can grant, and has the call. */
  onTimeout(): void {
    let holder: string | undefined
    void this.findHolder?.()?.then((found) => {
      holder = found
    })
    endOverdue(this.manager, (why) =>
      this.failAtCaller(
        () => new LockTimeoutError(this.subject(), holder ?? why, holder ? 'busy' : 'unavailable'),
      ),
    )
  }

  /** For a cause that may end a whole burst. */
  protected failInChunk(error: unknown): void {
    if (this.noted) this.manager.machine.scheduler.lanes.remove(this.noted)
    // Within a callback no lane runs, and the program's next call would pass the cancel.
    if (this.manager.takeTurn('ending')) this.fail(error)
    else this.manager.note({ begin: () => this.fail(error) }, 'ending')
  }

  protected fail(error: unknown): void {
    // The failure of a dial is shared by all calls that wait.
    if (error instanceof ConnectError && error !== this.signal?.reason)
      this.failAtCaller(() => new ConnectError(error.attempts, error))
    else if (this.resolve) this.reject(Promise.reject(error))
  }

  protected failAtCaller(createError: () => Error): void {
    if (this.resolve) this.reject(rejectAtCaller(createError))
  }

  protected reject(rejection: Promise<never>): void {
    this.end(rejection)
  }

  protected end(outcome: Result | Promise<Result>): void {
    this.manager.watcher.remove(this)
    if (this.noted) this.manager.machine.scheduler.lanes.remove(this.noted)
    this.resolve?.(outcome)
    this.resolve = undefined
  }
}
