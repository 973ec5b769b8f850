/**
 * Opens and leaves a lockspace with cluster-wide attributes, reopens it in each new session, and delivers its
 * recovery events.
 */

import { defined, optionNames, plainOptions } from '@holdfast/primitives/internal'
import { textOfName } from '@holdfast/session'
import type { RecoveryEvent, SpaceAttributes } from '@holdfast/session/internal'
import { waitByTimer } from '@holdfast/transport/internal'
import { inContext, runCallbackSafely } from '../base/callbacks.ts'
import { checkedOptions } from '../base/check-options.ts'
import {
  CallRefusedError,
  ForbiddenError,
  LockspaceLeftError,
  SessionClosedError,
} from '../base/errors.ts'
import { eitherSignal, isWaitOptions, type WaitOptions } from '../base/waiting.ts'
import type { LockspaceDefaults } from '../lock/defaults.ts'
import { endOverdue } from '../manager/overdue.ts'
import type { SessionManager } from '../manager/session-manager.ts'
import { repeatInAnySession } from '../session/queries.ts'
import type { Session } from '../session/session.ts'
import { checkedDefaults } from './check-defaults.ts'
import { type Lockspace, NamedLockspace } from './lockspace.ts'
import type { LockspaceContext } from './lockspace-context.ts'

/** A session's next node may lag behind the previous one by this many recovery events. */
const RECENT_EVENTS_MAX = 32

const OF_OPEN = optionNames('create defaults onRecovery signal timeoutMs', {
  attributes: optionNames('valueBytes deadlockMs mastering'),
})

/** How to open a lockspace, and which of its events to receive. */
export interface OpenLockspaceOptions {
  /**
   * `new`: refused when another program has the lockspace open. `existing`: refused when none has. Default:
   * either. It counts only for the first time, not when a new session opens the lockspace again.
   */
  readonly create?: 'new' | 'existing'
  /**
   * The attributes that the lockspace must have. Refused when the lockspace is open with others. An attribute
   * that is left out may have any value.
   */
  readonly attributes?: Partial<SpaceAttributes>
  /**
   * Called on membership changes. The events report what was stopped, what was lost, and when locking
   * resumes. Not called while there is no session. A program that opens the lockspace during a recovery
   * receives the steps that it has missed. The events cover all members, whether or not they have the
   * lockspace open.
   */
  readonly onRecovery?: (recovery: RecoveryNews) => unknown
  /**
   * Ends the wait for a node that can grant: the call rejects with the signal's reason. Once such a node has the call, the
   * client waits for its answer, or for the end of the session.
   */
  readonly signal?: AbortSignal
  /** Timeout for that wait, in ms. The call then rejects with `CallRefusedError`, which gives the reason. */
  readonly timeoutMs?: number
  /** The default options of the lockspace's calls, as for `cluster.lockspace`. */
  readonly defaults?: LockspaceDefaults
}

/** A recovery event: one step of the cluster's recovery after a membership change. */
export type RecoveryNews = Omit<RecoveryEvent, 'kind' | 'space'>

/** How to leave a lockspace. */
export interface LeaveOptions {
  /**
   * The locks that the session may still have in the lockspace. Default `unused`.
   *
   * - `unused`: refused while the session has any lock there.
   * - `idle`: refused while a lock is granted in a higher mode than NL.
   * - `discard`: all its locks are lost with the call, and the values that they wrote are marked not valid.
   */
  readonly force?: 'unused' | 'idle' | 'discard'
}

/**
 * A lockspace whose attributes are the same for all programs that have it open. Each new session opens it
 * again.
 */
export interface OpenLockspace extends Lockspace, AsyncDisposable {
  readonly attributes: SpaceAttributes
  /**
   * Leaves the lockspace. Later calls throw or reject with `LockspaceLeftError`. Rejects with
   * `CallRefusedError`. Idempotent.
   */
  leave(options?: LeaveOptions): Promise<void>
}

/**
 * Opens the lockspace in the current session, and in each later one. Rejects with `CallRefusedError`, or with
 * `ConnectError` when no node is reachable. With `create: 'new'`, also with `SessionClosedError` when the
 * session ends meanwhile.
 */
export async function openLockspace(
  manager: SessionManager,
  space: string,
  given: OpenLockspaceOptions,
): Promise<OpenLockspace> {
  const { signal, timeoutMs, defaults: wanted, ...options } = plainOptions(given, OF_OPEN)
  const defaults = checkedDefaults(wanted)
  checkedOptions(isWaitOptions, defined<WaitOptions>({ signal, timeoutMs }), 'a lockspace')
  signal?.throwIfAborted()
  const limit = new AbortController()
  const refuse = (reason: string): void =>
    limit.abort(new CallRefusedError('open-space', `not opened within ${timeoutMs} ms: ${reason}`))
  const stop =
    timeoutMs === undefined ? undefined : waitByTimer(timeoutMs, () => endOverdue(manager, refuse))
  const end = eitherSignal(signal, limit.signal)
  const opened = new OpenedLockspace({ manager, space, defaults }, options)
  return await opened.open(options, end).finally(stop)
}

/** Keeps a lockspace open from session to session. */
class OpenedLockspace extends NamedLockspace implements OpenLockspace {
  readonly #manager: SessionManager
  readonly #space: string
  readonly #openings = new WeakMap<Session, Promise<void>>()
  readonly #onRecovery: OpenLockspaceOptions['onRecovery']
  #attributes: SpaceAttributes | undefined
  #reopenError: Error | undefined
  #isLeft = false
  /** Recent recovery events, for deduplication: the session may receive them again after a failover. */
  #recentEvents: readonly string[] = []

  constructor(context: LockspaceContext, { onRecovery }: OpenLockspaceOptions) {
    const assertOpen = (): void => {
      if (this.#isLeft) throw this.#leftError()
    }
    super({ ...context, assertOpen })
    this.#manager = context.manager
    this.#space = context.space
    this.#onRecovery = onRecovery && inContext(onRecovery)
  }

  get attributes(): SpaceAttributes {
    if (this.#attributes === undefined) throw this.#leftError()
    return this.#attributes
  }

  async open(options: OpenLockspaceOptions, end: AbortSignal): Promise<this> {
    const [manager, space] = [this.#manager, this.#space]
    if (manager.openSpaces.has(space)) {
      throw new CallRefusedError('open-space', `${textOfName(space)} is open here already`)
    }
    const next = (): Promise<Session> => manager.next(end)
    const open = (session: Session): Promise<Session> =>
      this.#openIn(session, options).then(() => session)
    // A second attempt with `new` could meet the lockspace that the first one has created.
    const session = await (options.create === 'new'
      ? open(await next())
      : repeatInAnySession(next, open))
    this.#openings.set(session, Promise.resolve())
    manager.openSpaces.set(space, this.#reopen)
    // Another session may have replaced that one meanwhile. If it ends, too, the next one opens all lockspaces.
    if (manager.present !== session)
      await next()
        .then(this.#reopen)
        .catch(() => undefined)
    return this
  }

  async #openIn(
    session: Session,
    { create, attributes, onRecovery: _, ...others }: OpenLockspaceOptions,
  ): Promise<void> {
    session.recoveryListeners.add(this.#passOnRecovery)
    const asking = session.ask({
      // Unknown options are sent along, so that the node refuses them by their names.
      ...others,
      kind: 'open-space',
      space: this.#space,
      lifecycle: this.#onRecovery !== undefined,
      ...(create === undefined ? {} : { create }),
      ...(attributes === undefined ? {} : { attributes }),
    })
    asking.catch(() => session.recoveryListeners.delete(this.#passOnRecovery))
    this.#attributes = (await asking).attributes
  }

  readonly #reopen = async (session: Session): Promise<void> => {
    if (!this.#openings.has(session)) this.#openings.set(session, this.#reopenIn(session))
    await this.#openings.get(session)
  }

  async #reopenIn(session: Session): Promise<void> {
    // The epochs may have begun anew since the last session.
    this.#recentEvents = []
    try {
      await this.#openIn(session, { attributes: this.attributes })
      if (this.#isLeft) await this.#leaveIn(session, {})
    } catch (error) {
      if (!CallRefusedError.is(error) && !ForbiddenError.is(error)) throw error
      if (this.#isLeft) return

      this.#reopenError = error
      this.#end()
    }
  }

  async leave(options: LeaveOptions = {}): Promise<void> {
    // An aborted request whose cancel still waits would make the node refuse the leave.
    if (this.#manager.machine.scheduler.lanes.of.ending.size > 0)
      await new Promise((begin) => this.#manager.note({ begin }, 'ending'))
    if (this.#isLeft) return
    this.#manager.kept.unlockIdle(this.#space)
    const { present } = this.#manager
    if (present !== undefined) await this.#leaveIn(present, options)
    this.#end()
  }

  async #leaveIn(session: Session, { force = 'unused', ...others }: LeaveOptions): Promise<void> {
    this.#manager.kept.unlockIdle(this.#space)
    try {
      await session.ask({ ...others, kind: 'leave-space', space: this.#space, force })
      session.recoveryListeners.delete(this.#passOnRecovery)
    } catch (error) {
      // The end of the session has closed the lockspace, too.
      if (!SessionClosedError.is(error)) throw error
    }
  }

  #end(): void {
    this.#isLeft = true
    this.#manager.openSpaces.delete(this.#space)
  }

  #leftError(): Error {
    const cause = this.#reopenError === undefined ? {} : { cause: this.#reopenError }
    return new LockspaceLeftError(textOfName(this.#space), cause)
  }

  readonly #passOnRecovery = ({ kind: _, space, ...event }: RecoveryEvent): void => {
    const callback = this.#onRecovery
    if (callback === undefined || space !== this.#space || this.#isLeft) return
    const text = `${event.epoch} ${event.phase} ${event.lost.toSorted()}`
    if (this.#recentEvents.includes(text)) return
    this.#recentEvents = [text, ...this.#recentEvents.slice(0, RECENT_EVENTS_MAX)]
    runCallbackSafely(() => callback(event), this.#manager.onCallbackError)
  }

  /** Never rejects, because its error would hide that of the block which it ends. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.leave().catch((error: unknown) => this.#manager.onCallbackError(error))
  }
}
