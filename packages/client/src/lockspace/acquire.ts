/**
 * Implements `acquire`. The client takes the first of these paths that applies:
 *
 * 1. The program has kept the lock from an earlier use (`keep`), so nothing is sent.
 * 2. The node runs in this process, and grants the lock synchronously.
 * 3. An `Acquisition` asks the node.
 */

import { endedByClient, isPlainTimeout, reservationPrefix } from '@holdfast/lock-engine/internal'
import { assertObject, assertSignal } from '../base/check-options.ts'
import { type Name, nameOf } from '../base/name.ts'
import { checkKeep } from '../lock/kept-locks.ts'
import { GrantedLock, type Lock } from '../lock/lock.ts'
import { LockRecord } from '../lock/lock-record.ts'
import type { AcquireOptions } from '../lock/request-options.ts'
import { Acquisition, type Redemption } from './acquisition.ts'
import type { LockspaceContext } from './lockspace-context.ts'

export function acquire(
  context: LockspaceContext,
  name: Name,
  options: AcquireOptions,
  adoption?: { readonly redemption?: Redemption },
): Promise<Lock> {
  assertObject(options, 'a lock', 'mode: "PR"')
  assertSignal(options.signal)
  try {
    options.signal?.throwIfAborted()
    context.assertOpen?.()
    if (adoption) return new Acquisition(context, 'adopt', name, options).start(adoption.redemption)
    const lock = (options.keep === true ? useKept : grantByShortcut)(context, name, options)
    if (lock !== undefined) return Promise.resolve(new GrantedLock(lock))
    return new Acquisition(context, 'request', name, options).start()
  } catch (error) {
    return Promise.reject(error)
  }
}

export function acquireOrphan(
  context: LockspaceContext,
  name: Name,
  options: AcquireOptions,
): Promise<Lock> {
  assertObject(options, 'a lock', 'mode: "PR"')
  const { persistent = true } = options
  return acquire(context, name, { ...options, persistent }, {})
}

export function acquireHandOver(
  context: LockspaceContext,
  name: Name,
  options: AcquireOptions,
  redemption: Redemption,
): Promise<Lock> {
  const { id } = redemption.params
  const redeem = id.startsWith(reservationPrefix) ? id + endedByClient : id
  return acquire(context, name, { ...options, redeem } as AcquireOptions, { redemption })
}

function useKept(
  context: LockspaceContext,
  name: Name,
  options: AcquireOptions,
): LockRecord | undefined {
  checkKeep(options, context.owner)
  return context.manager.kept.findByGivenName(context.space, name)?.next(options.mode ?? 'EX')
}

/** The options that an embedded node supports for a synchronous grant. */
const SHORTCUT_OPTIONS: ReadonlySet<string> = new Set<keyof AcquireOptions>([
  'mode',
  'notify',
  'noQueue',
  'signal',
  'timeoutMs',
  'label',
])

function grantByShortcut(
  context: LockspaceContext,
  name: Name,
  options: AcquireOptions,
): LockRecord | undefined {
  const { present, machine } = context.manager
  if (present?.port.shortcut === undefined || context.owner !== undefined) return undefined
  if (machine.backlog.size > 0) return undefined // U3
  for (const option in options) if (!SHORTCUT_OPTIONS.has(option)) return undefined
  if (!isPlainTimeout(options.timeoutMs)) return undefined
  const resource = { space: context.space, name: nameOf(name) }
  const lock = new LockRecord(present, resource, options.mode ?? 'EX')
  return lock.grantNow(options.notify ?? true, options.label) ? lock : undefined
}
