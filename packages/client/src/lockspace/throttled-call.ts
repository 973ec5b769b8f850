/** Backpressure for calls of several steps, whose suspended functions would take several KB each. */
import { AsyncResource } from 'node:async_hooks'
import type { LockSubject } from '../base/errors.ts'
import { type Name, nameOf } from '../base/name.ts'
import type { WaitOptions } from '../base/waiting.ts'
import type { AcquireOptions } from '../lock/request-options.ts'
import { WaitingCall } from '../manager/waiting-call.ts'
import { type Lockspace, NamedLockspace } from './lockspace.ts'
import type { LockspaceContext } from './lockspace-context.ts'

/** Must not throw. Gets the time that is left, if it has waited. */
type Steps<Result> = (left?: WaitOptions) => Promise<Result>

/** Runs the steps now, or in a burst when the scheduler admits them. `name` is for the error of a timeout. */
export function runThrottled<Result>(
  lockspace: Lockspace,
  name: Name,
  options: AcquireOptions,
  steps: Steps<Result>,
): Promise<Result> {
  const context = NamedLockspace.contextOf(lockspace)
  if (!context || options.signal?.aborted || context.manager.takeTurn('throttled')) return steps()
  return new ThrottledCall(context, name, options, steps).start()
}

class ThrottledCall<Result> extends WaitingCall<Result> {
  /** With few in flight, the garbage of their steps dies in the young generation. */
  readonly weight = 16
  readonly #scope = new AsyncResource('HoldfastThrottledCall')
  readonly #subject: LockSubject
  readonly #steps: Steps<Result>

  constructor(
    context: LockspaceContext,
    name: Name,
    options: AcquireOptions,
    steps: Steps<Result>,
  ) {
    super(context.manager, options)
    const resource = { space: context.space, name: nameOf(name) }
    this.#subject = { resource, mode: options.mode ?? 'EX' }
    this.#steps = steps
  }

  start(): Promise<Result> {
    const outcome = this.wait(true)
    this.noted = this.manager.note(this, 'throttled')
    return outcome
  }

  begin(): void {
    const left = this.deadline === undefined ? {} : { timeoutMs: this.leftMs }
    this.end(this.#scope.runInAsyncScope(this.#steps, undefined, left))
  }

  protected subject(): LockSubject {
    return this.#subject
  }
}
