/**
 * Implements `acquire`. The client takes the first of these paths that applies:
 *
 * 1. The program has kept the lock from an earlier use (`keep`), so nothing is sent.
 * 2. The node runs in this process, and grants the lock synchronously.
 * 3. An `Acquisition` asks the node.
 */

import { isPlainTimeout } from '@holdfast/lock-engine/internal'
import { textOfName } from '@holdfast/session'
import { assertObject, assertSignal } from '../base/check-options.ts'
import { type Name, nameOf } from '../base/name.ts'
import { withBackup } from '../lock/back-up.ts'
import { assertHoldLimit, limitHold } from '../lock/hold-limit.ts'
import { checkKeep } from '../lock/kept-locks.ts'
import { GrantedLock, type Lock } from '../lock/lock.ts'
import { LockRecord } from '../lock/lock-record.ts'
import { lockOptions, OF_ACQUIRE } from '../lock/option-names.ts'
import type { AcquireOptions } from '../lock/request-options.ts'
import { isTraced, traceAcquire } from '../lock/traces.ts'
import { Acquisition, type Redemption } from './acquisition.ts'
import type { LockspaceContext } from './lockspace-context.ts'

/** With `adoption` the call takes over an orphan or a hand-over. */
export const acquire: typeof begin = (context, name, given, adoption) => {
  const options = lockOptions(given, OF_ACQUIRE)
  const granting = isTraced()
    ? traceAcquire(textOfName(context.space), name, options, () =>
        begin(context, name, options, adoption),
      )
    : begin(context, name, options, adoption)
  const ready = context.manager.backUpFirst ? withBackup(granting, options, !adoption) : granting
  const { maxHoldMs } = options
  return maxHoldMs === undefined ? ready : ready.then((lock) => limitHold(lock, maxHoldMs))
}

function begin(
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
    if (options.maxHoldMs !== undefined)
      assertHoldLimit(options.maxHoldMs, options.persistent ?? (adoption && !adoption.redemption))
    if (adoption) {
      const { redemption } = adoption
      const terms = redemption ? options : { ...options, persistent: options.persistent ?? true }
      return new Acquisition(context, 'adopt', name, terms).start(redemption)
    }
    const lock = (options.keep === true ? useKept : grantByShortcut)(context, name, options)
    if (lock !== undefined) return Promise.resolve(new GrantedLock(lock))
    return new Acquisition(context, 'request', name, options).start()
  } catch (error) {
    return Promise.reject(error)
  }
}

function useKept(
  context: LockspaceContext,
  name: Name,
  options: AcquireOptions,
): LockRecord | undefined {
  checkKeep(options, context.owner)
  if (context.manager.drain.hasBegun) return undefined
  return context.manager.kept.findByGivenName(context.space, name)?.next(options.mode ?? 'EX')
}

/** The options that an embedded node supports for a synchronous grant. */
const SHORTCUT_OPTIONS: ReadonlySet<string> = new Set<keyof AcquireOptions>([
  'mode',
  'notify',
  'noQueue',
  'signal',
  'timeoutMs',
  'maxHoldMs',
  'label',
])

function grantByShortcut(
  context: LockspaceContext,
  name: Name,
  options: AcquireOptions,
): LockRecord | undefined {
  const { present, machine, drain } = context.manager
  if (present?.port.shortcut === undefined || context.owner !== undefined) return undefined
  if (machine.scheduler.lanes.size > 0) return undefined // U3
  if (drain.hasBegun) return undefined
  for (const option in options) if (!SHORTCUT_OPTIONS.has(option)) return undefined
  if (!isPlainTimeout(options.timeoutMs)) return undefined
  const resource = { space: context.space, name: nameOf(name) }
  const lock = new LockRecord(present, resource, options.mode ?? 'EX')
  return lock.grantNow(options.notify ?? true, options.label) ? lock : undefined
}
