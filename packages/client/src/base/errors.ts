import { isError, PlainError, visible } from '@holdfast/primitives/internal'
import { textOfName } from '@holdfast/session'
import type {
  EndReason,
  LockEnd,
  LockMode,
  Outcome,
  PlainCall,
  RefusalCode,
  ResourceName,
  SessionEnd,
} from '@holdfast/session/internal'

/** The lock that an error is about. */
export interface LockSubject {
  readonly resource: ResourceName
  readonly mode: LockMode
}

/** `orders/42`, or `orders/42 > line` for a resource below another one. */
export function textOfResource({ space, path = [], name }: ResourceName): string {
  return `${textOfName(space)}/${[...path, name].map(textOfName).join(' > ')}`
}

function hasCode(value: unknown, code: string): boolean {
  return isError(value) && 'code' in value && value.code === code
}

function isObject(value: unknown): value is Partial<Error> {
  return typeof value === 'object' && value !== null
}

function textOfEnd({ reason, detail }: LockEnd | SessionEnd): string {
  const explanation = detail ?? (reason === 'asked' ? 'this program has called `close`' : undefined)
  return explanation === undefined ? reason : `${reason} (${explanation})`
}

/** The common part of all errors about one lock. */
abstract class LockError extends PlainError {
  readonly resource: ResourceName
  readonly mode: LockMode

  constructor({ resource, mode }: LockSubject, text: string) {
    super(`${mode} on ${textOfResource(resource)}: ${text}`)
    this.resource = resource
    this.mode = mode
  }
}

/**
 * The lock can no longer be relied on. Stop writing: a write without the fencing token may be overwritten.
 *
 * The lock's signal aborts with this error before the cluster can grant the lock to another program.
 */
export class LockLostError extends LockError {
  override readonly name = 'LockLostError'
  readonly code = 'lock-lost'
  /** The fencing token of the lost grant. `undefined` in modes that only read. */
  readonly token: bigint | undefined
  readonly reason: LockEnd['reason']
  /**
   * True when the lock was lost during a call that writes the value block, so the call's outcome is unknown.
   * The next lock with `useValue` reveals it: the value is either the new one, or not valid.
   */
  readonly mayHaveWritten: boolean = false
  /** True when the call's callback has returned. Its last steps may have run without the lock. */
  readonly hasResult: boolean = false
  /** With `hasResult`, what the callback has returned. It is not enumerable, so logs leave it out. */
  declare readonly result?: unknown

  constructor(subject: LockSubject, token: bigint | undefined, end: LockEnd, advice = '') {
    super(subject, `lost: ${textOfEnd(end)}${advice && `; ${advice}`}`)
    this.token = token
    this.reason = end.reason
  }

  /** True for a `LockLostError`, even when two copies of this package are loaded. */
  static is(value: unknown): value is LockLostError {
    return hasCode(value, 'lock-lost')
  }

  /**
   * The loss behind an error: the error itself, or one of its causes. Node.js wraps the reason of a signal in an
   * `AbortError`, so use this where `lock.signal` was passed on. `undefined` when the error has another cause.
   */
  static find(error: unknown): LockLostError | undefined {
    const seen = new Set<unknown>()
    for (let next = error; isObject(next) && !seen.has(next); next = next.cause) {
      if (LockLostError.is(next)) return next
      seen.add(next)
    }
    return undefined
  }
}

/** The same loss, for a call that was to write the value block. */
export function duringWrite(lost: LockLostError): LockLostError {
  const message = `${lost.message}; it is not known whether the value was written: read it with the next lock`
  return copyOfLoss(lost, { message, mayHaveWritten: true })
}

/** The same loss, without a result. */
export function copyOfLoss(lost: LockLostError, changes: Partial<LockLostError>): LockLostError {
  const { message, mayHaveWritten, reason, token } = lost
  const error = new LockLostError(lost, token, { reason })
  return Object.assign(error, { message, mayHaveWritten }, changes)
}

const BUSY = 'busy, and the call was not to wait'

/** The reason of a `LockDeniedError`, with the holder if that is known. */
export function busyReason(holder: string | undefined): string {
  return holder === undefined ? BUSY : `${BUSY}; ${holder}`
}

/**
 * Another program holds the lock, and the call was non-blocking. Try again later. The message names that
 * program.
 */
export class LockDeniedError extends LockError {
  override readonly name = 'LockDeniedError'
  readonly code = 'lock-denied'

  constructor(subject: LockSubject, why: string = BUSY) {
    super(subject, why)
  }

  /** True for a `LockDeniedError`, even when two copies of this package are loaded. */
  static is(value: unknown): value is LockDeniedError {
    return hasCode(value, 'lock-denied')
  }
}

/**
 * The call was part of a deadlock, and was chosen to fail. Unlock the locks of the task, and start it again.
 */
export class LockDeadlockError extends LockError {
  override readonly name = 'LockDeadlockError'
  readonly code = 'lock-deadlock'
  /** A description of the wait cycle: its parties and their locks. */
  readonly cycle: string | undefined

  constructor(subject: LockSubject, cycle: string | undefined) {
    const advice = /(^|; )task n/.test(cycle ?? '')
      ? '. Retry the outermost call. If a task does not await its call, give that `noDeadlockWait`'
      : ''
    super(subject, `deadlock${cycle === undefined ? '' : `: ${cycle}`}${advice}`)
    this.cycle = cycle && visible(cycle)
  }

  /** True for a `LockDeadlockError`, even when two copies of this package are loaded. */
  static is(value: unknown): value is LockDeadlockError {
    return hasCode(value, 'lock-deadlock')
  }
}

/**
 * The call timed out after `timeoutMs`. After a conversion the lock keeps its old mode. Try again later. The
 * message names the holder, or says why the cluster could not grant.
 */
export class LockTimeoutError extends LockError {
  override readonly name = 'LockTimeoutError'
  readonly code = 'lock-timed-out'
  /**
   * `busy`: a holder or an earlier waiter was in the way, and the cluster could answer. `unavailable`: anything else,
   * such as an outage, a recovery, or a holder whose node is dead. The name may be free then.
   */
  readonly reason: 'busy' | 'unavailable'

  constructor(
    subject: LockSubject,
    detail?: string,
    reason: 'busy' | 'unavailable' = 'unavailable',
  ) {
    const which = reason === 'busy' ? 'busy, and' : 'the cluster is unavailable, so it'
    const why = detail === undefined ? '' : `; ${detail}`
    super(subject, `${which} was not granted within its timeout${why}`)
    this.reason = reason
  }

  /** True for a `LockTimeoutError`, even when two copies of this package are loaded. */
  static is(value: unknown): value is LockTimeoutError {
    return hasCode(value, 'lock-timed-out')
  }
}

/**
 * A conversion timed out without an answer from its node, and the client cannot undo it, so the node may
 * still grant it. Until then `lock.mode` and `lock.range` report what the program holds in either case.
 */
export class LockInDoubtError extends LockError {
  override readonly name = 'LockInDoubtError'
  readonly code = 'lock-in-doubt'
  /**
   * Resolves when the node has answered or the lock is lost, and never rejects. It resolves with `granted` when the node has
   * carried out the conversion and written its value. After `lost` the value may have been written, too: read it with the next lock.
   */
  readonly outcome: Promise<Outcome>

  constructor(subject: LockSubject, outcome: Promise<Outcome>) {
    super(subject, 'its node has not answered in time, and may still grant it: await `outcome`')
    this.outcome = outcome
  }

  /** True for a `LockInDoubtError`, even when two copies of this package are loaded. */
  static is(value: unknown): value is LockInDoubtError {
    return hasCode(value, 'lock-in-doubt')
  }
}

/** Another part of this program has cancelled the wait, by a `cancel` of this lock or of one above it. */
export class LockCancelledError extends LockError {
  override readonly name = 'LockCancelledError'
  readonly code = 'lock-cancelled'

  constructor(subject: LockSubject) {
    super(subject, 'cancelled')
  }

  /** True for a `LockCancelledError`, even when two copies of this package are loaded. */
  static is(value: unknown): value is LockCancelledError {
    return hasCode(value, 'lock-cancelled')
  }
}

/** The session, its user or its node has as many locks as it may have. Unlock some. */
export class LockQuotaError extends LockError {
  override readonly name = 'LockQuotaError'
  readonly code = 'lock-quota'

  constructor(subject: LockSubject, reason: string) {
    super(subject, `refused: ${reason}`)
  }

  /** True for a `LockQuotaError`, even when two copies of this package are loaded. */
  static is(value: unknown): value is LockQuotaError {
    return hasCode(value, 'lock-quota')
  }
}

/** The lock has locks below it. Unlock those first, or the whole subtree. */
export class LockHasChildrenError extends LockError {
  override readonly name = 'LockHasChildrenError'
  readonly code = 'lock-has-children'

  constructor(subject: LockSubject, reason: string) {
    super(subject, `refused: ${reason}`)
  }

  /** True for a `LockHasChildrenError`, even when two copies of this package are loaded. */
  static is(value: unknown): value is LockHasChildrenError {
    return hasCode(value, 'lock-has-children')
  }
}

/** No session left a lock of that name behind. Acquire a new one. */
export class OrphanNotFoundError extends LockError {
  override readonly name = 'OrphanNotFoundError'
  readonly code = 'orphan-not-found'

  constructor(subject: LockSubject) {
    super(subject, 'there is no orphan of that name')
  }

  /** True for a `OrphanNotFoundError`, even when two copies of this package are loaded. */
  static is(value: unknown): value is OrphanNotFoundError {
    return hasCode(value, 'orphan-not-found')
  }
}

/**
 * The call was invalid or exceeded a limit, and changed nothing. The message says what is wrong and what to
 * do.
 */
export class LockRefusedError extends LockError {
  override readonly name = 'LockRefusedError'
  readonly code = 'lock-refused'

  constructor(subject: LockSubject, reason: string) {
    super(subject, `refused: ${reason}`)
  }

  /** True for a `LockRefusedError`, even when two copies of this package are loaded. */
  static is(value: unknown): value is LockRefusedError {
    return hasCode(value, 'lock-refused')
  }
}

/** The handle was used after `unlock`. Acquire a new lock. */
export class LockUnlockedError extends LockError {
  override readonly name = 'LockUnlockedError'
  readonly code = 'lock-unlocked'

  constructor(subject: LockSubject) {
    super(subject, 'was unlocked')
  }

  /** True for a `LockUnlockedError`, even when two copies of this package are loaded. */
  static is(value: unknown): value is LockUnlockedError {
    return hasCode(value, 'lock-unlocked')
  }
}

/** The session ended while the call waited. Call again: the client opens a new session. */
export class SessionClosedError extends PlainError {
  override readonly name = 'SessionClosedError'
  readonly code = 'session-closed'
  readonly reason: EndReason
  /**
   * True for a `purge`, `revoke`, admin command (`order`), persistent request or unlock with `orphan` that may have
   * taken effect. The message explains how to check.
   */
  readonly isInDoubt: boolean

  /** `doubt` is the message suffix for a call that may have taken effect. */
  constructor(end: SessionEnd, doubt?: string) {
    super(`session closed: ${textOfEnd(end)}${doubt === undefined ? '' : `; ${doubt}`}`)
    this.isInDoubt = doubt !== undefined
    this.reason = end.reason
  }

  /** True for a `SessionClosedError`, even when two copies of this package are loaded. */
  static is(value: unknown): value is SessionClosedError {
    return hasCode(value, 'session-closed')
  }
}

/** The node refused a call that names no lock, and changed nothing. The message says what to do. */
export class CallRefusedError extends PlainError {
  override readonly name = 'CallRefusedError'
  readonly code = 'call-refused'
  readonly call: PlainCall['kind']
  /** The kind of the refusal, when the node has named one. */
  readonly refusal: RefusalCode | undefined

  constructor(call: PlainCall['kind'], reason: string, refusal?: RefusalCode) {
    super(`${call} refused: ${reason}`)
    this.call = call
    this.refusal = refusal
  }

  /** True for a `CallRefusedError`, even when two copies of this package are loaded. */
  static is(value: unknown): value is CallRefusedError {
    return hasCode(value, 'call-refused')
  }
}

/**
 * The access token's user lacks permission for this call. The message names the user and the lockspace. The
 * session and its locks are unaffected.
 */
export class ForbiddenError extends PlainError {
  override readonly name = 'ForbiddenError'
  readonly code = 'forbidden'

  /** True for a `ForbiddenError`, even when two copies of this package are loaded. */
  static is(value: unknown): value is ForbiddenError {
    return hasCode(value, 'forbidden')
  }
}

/**
 * The program has left the lockspace, or a new session could not open it again. `cause` then has the reason.
 * Open the lockspace again.
 */
export class LockspaceLeftError extends PlainError {
  override readonly name = 'LockspaceLeftError'
  readonly code = 'lockspace-left'

  constructor(lockspace: string, options?: ErrorOptions) {
    super(`lockspace ${lockspace} is not open any more`, options)
  }

  /** True for a `LockspaceLeftError`, even when two copies of this package are loaded. */
  static is(value: unknown): value is LockspaceLeftError {
    return hasCode(value, 'lockspace-left')
  }
}

/** The value block has other bytes than the type expects. `cause` has the reason. */
export class ValueFormatError extends PlainError {
  override readonly name = 'ValueFormatError'
  readonly code = 'value-format'

  /** True for a `ValueFormatError`, even when two copies of this package are loaded. */
  static is(value: unknown): value is ValueFormatError {
    return hasCode(value, 'value-format')
  }
}

/** An address that was tried. */
export interface ConnectAttempt {
  readonly address: string
  /** The code of the error, such as `unreachable`. `failed` when the error has none. */
  readonly code: string
  readonly detail: string
  /** True for a transient failure: a retry may succeed, for example because the node is not up yet. */
  readonly mayPass: boolean
}

/** The `code` of the attempt that has found two running clusters. */
export const TWO_CLUSTERS = 'two-clusters'

/** No node could be reached, or two clusters answer. `attempts` has each address with its cause. */
export class ConnectError extends PlainError {
  override readonly name = 'ConnectError'
  readonly code = 'connect-failed'
  readonly attempts: readonly ConnectAttempt[]

  constructor(
    attempts: readonly (ConnectAttempt | Omit<ConnectAttempt, 'mayPass'>)[],
    options?: ErrorOptions,
  ) {
    const list = attempts.map(({ detail }) => detail).join('; ')
    const isRefused = attempts.some(({ code }) => code === 'refused')
    const lead = isRefused ? 'no node let this program in' : 'no node could be reached'
    super(attempts[0]?.code === TWO_CLUSTERS ? list : `${lead}: ${list}`, options)
    this.attempts = attempts.map((attempt) => ({ mayPass: false, ...attempt }))
  }

  /** True for a `ConnectError`, even when two copies of this package are loaded. */
  static is(value: unknown): value is ConnectError {
    return hasCode(value, 'connect-failed')
  }
}
