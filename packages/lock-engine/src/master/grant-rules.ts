/** Decides whether the master can grant a request or a conversion now. Changes nothing. */

import { alternateOf, neverWaits } from '../model/conversion.ts'
import { flag, has } from '../model/flags.ts'
import { isCompatible, type LockMode } from '../model/lock-mode.ts'
import { overlaps } from '../model/range.ts'
import { showKey } from '../model/resource-key.ts'
import { haveSameOwner } from './claims.ts'
import { isWanting } from './copy-fields.ts'
import { canGrantPermit, isPermitRequest } from './permit-rules.ts'
import type { MasterCopy, Resource, WantingCopy } from './resource.ts'
import { isRetained } from './survival.ts'

/** `new`: the call has just arrived. `queued`: a grant pass is re-examining it. */
type Occasion = 'new' | 'queued'

/** The mode that can be granted now: the wanted one, its alternate, or none. */
export function grantableMode(
  resource: Resource,
  copy: MasterCopy,
  occasion: Occasion,
): LockMode | undefined {
  // A failed node's call keeps its queue position until its client reclaims it or is gone.
  if (!isWanting(copy) || isRetained(copy)) return undefined
  const { wanted } = copy
  if (isPermitRequest(copy)) return canGrantPermit(copy) ? wanted.mode : undefined
  if (canBeGranted(resource, copy, wanted.mode, occasion)) return wanted.mode
  const alternate = alternateOf(wanted)
  if (alternate === undefined) return undefined
  // A new conversion that would be a deadlock victim must not escape through its alternate mode.
  const mayQueue = occasion === 'new' && !has(wanted.flags, flag.noQueue)
  if (mayQueue && isConversionDeadlock(resource, copy)) return undefined
  return canBeGranted(resource, copy, alternate, occasion) ? alternate : undefined
}

/**
 * True when the lock can have that mode now. The rules have the order of `_can_be_granted` of Linux fs/dlm,
 * which follows the algorithm published for VMS (Davis, VAXcluster Principles, chapter 6).
 */
function canBeGranted(
  resource: Resource,
  copy: WantingCopy,
  mode: LockMode,
  occasion: Occasion,
): boolean {
  const { flags, range } = copy.wanted
  // NL conflicts with nothing. Callers use `expedite` with NL only, but a faulty peer may not.
  if (has(flags, flag.expedite) && mode === 'NL') return true

  // Granted modes of other locks always count, those of converting locks included.
  if (resource.isBlocked(copy, mode, range)) return false

  const isConversion = copy.granted !== undefined
  // In place: a conversion without conflicts overtakes other conversions, unless it has `queueFair`.
  if (isConversion && occasion === 'new') {
    return !has(flags, flag.queueFair) || resource.converting.size === 0 || hasAlready(copy, mode)
  }
  if (has(flags, flag.anyOrder)) return true
  if (isConversion) return resource.converting.first === copy

  // New requests come after all conversions, and after earlier requests.
  if (resource.converting.size > 0) return false
  if (occasion === 'new') return resource.waiting.size === 0
  return resource.waiting.first === copy
}

/** True when a holder repeats a conversion that an old master has granted. That call has had its turn. */
function hasAlready({ granted, range, wanted, pending }: WantingCopy, mode: LockMode): boolean {
  if (granted === undefined || pending?.inDoubt === undefined) return false
  return neverWaits({ mode: granted, range }, { mode, range: wanted.range })
}

/**
 * True when queueing this conversion would cause a conversion deadlock. There are two cases:
 *
 * - Another conversion is ahead in the queue, and waits for the granted mode of this lock.
 * - This conversion passes the queue (`atHead`, `anyOrder`). Each of two conversions waits for the other's granted
 *   mode.
 *
 * `conversion_deadlock_detect` of Linux fs/dlm does the same, but does not look at `atHead` and `anyOrder`.
 */
export function isConversionDeadlock(resource: Resource, copy: WantingCopy): boolean {
  const { granted, range, wanted } = copy
  if (granted === undefined) return false
  if (!resource.conversions.conflict(copy, granted, range)) return false
  if (!has(wanted.flags, flag.atHead | flag.anyOrder)) return true
  for (const other of resource.converting) {
    if (isBlocking(copy, other) && isBlocking(other, copy)) return true
  }
  return false
}

/** A human-readable description of the earlier conversion that waits for this lock. */
export function describeConversionDeadlock(resource: Resource, copy: MasterCopy): string {
  const ahead = resource.converting.find((other) => isBlocking(copy, other))
  const name = showKey(resource.key)
  if (ahead === undefined) return `a conversion on ${name} is ahead and waits for this lock`
  const { holder, session, sessionLock, wanted } = ahead
  return `lock ${sessionLock} of n${holder}/${session} is ahead and waits for ${wanted.mode} on ${name}, where this lock has ${copy.granted}`
}

/** True when the granted mode of `holder` conflicts with the mode that `other` wants. */
export function isBlocking(holder: MasterCopy, other: MasterCopy): boolean {
  if (holder.granted === undefined || other.wanted === undefined) return false
  if (holder === other || haveSameOwner(holder, other)) return false
  const { mode, range } = other.wanted
  return !isCompatible(holder.granted, mode) && overlaps(holder.range, range)
}
