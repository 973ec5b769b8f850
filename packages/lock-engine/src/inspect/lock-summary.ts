/** Summarizes what a session's locks hold and want, for the node's authorization checks. */

import type { HeldLock } from '../holder/lock.ts'
import type { LockRegistry, SessionLocks } from '../holder/registry.ts'
import { atOrBelow } from '../holder/subtree.ts'
import { modeOf } from '../model/compact-lock.ts'
import { flag, has } from '../model/flags.ts'
import type { LockMode } from '../model/lock-mode.ts'
import type { LockRange } from '../model/messages.ts'
import { type ResourceKey, spaceOf } from '../model/resource-key.ts'

/** A compact lock has only the first two fields. */
export interface LockSummary {
  readonly space: string
  readonly granted: LockMode | undefined
  readonly key?: ResourceKey
  readonly range?: LockRange | undefined
  readonly owner?: string | undefined
  readonly isKept?: boolean
  /** The call number of its pending request or conversion. */
  readonly pendingCall?: number | undefined
}

export function summaryOf(
  session: SessionLocks | undefined,
  lock: number,
): LockSummary | undefined {
  const compact = session?.compact.get(lock)
  if (compact !== undefined) return { space: compact.common.space, granted: modeOf(compact) }
  const held = session?.locks.get(lock)
  return held && summaryOfHeld(held)
}

export function* summariesOf(
  registry: LockRegistry,
  session: number,
  owner: string | undefined,
): Iterable<readonly [number, LockSummary]> {
  const all = owner === undefined ? registry.locksOfSession(session) : registry.locksOfOwner(owner)
  for (const held of all) {
    if (held.unlock === undefined && registry.lockOf(session, held.sessionLock) === held)
      yield [held.sessionLock, summaryOfHeld(held)]
  }
}

function summaryOfHeld({ key, granted, range, owner, traits, pending }: HeldLock): LockSummary {
  const isKept = has(traits, flag.keep)
  return { space: spaceOf(key), granted, key, range, owner, isKept, pendingCall: pending?.call }
}

export function subtreeOf(entry: SessionLocks | undefined, lock: number): readonly number[] {
  if (entry?.compact.has(lock) === true) return [lock]
  const held = entry?.locks.get(lock)
  return held === undefined ? [] : atOrBelow(held).map(({ sessionLock }) => sessionLock)
}
