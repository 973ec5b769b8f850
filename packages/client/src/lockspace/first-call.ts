/** Turns the options of a program into a lock, and into the call that asks for it. */
import { type ResourceName, textOfName } from '@holdfast/session'
import { rangeOf } from '../base/name.ts'
import type { Lock } from '../lock/lock.ts'
import type { LockHandle } from '../lock/lock-handle.ts'
import { LockRecord } from '../lock/lock-record.ts'
import type { FirstCall } from '../lock/lock-record-parts.ts'
import type { AcquireOptions, EnqueueOptions } from '../lock/request-options.ts'
import type { Session } from '../session/session.ts'
import type { LockspaceContext } from './lockspace-context.ts'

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
  session: Session,
  resource: ResourceName,
  { mode = 'EX', parent: above }: AcquireOptions,
): LockRecord {
  const parent = above === undefined ? undefined : parentOf(context, above)
  if (parent !== undefined) return parent.newChild(resource.name, mode)
  // A kept lock that no caller uses must not block this request.
  context.manager.kept.find(resource)?.unlockIdle()
  return new LockRecord(session, resource, mode)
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
    call: home.nextNumber(),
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
export function parentOf(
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
