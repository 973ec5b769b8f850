import { flag, has } from '../model/flags.ts'
import { showKey } from '../model/resource-key.ts'
import { isBlocking } from './grant-rules.ts'
import type { MasterCopy, WantingCopy } from './resource.ts'
import { isOrphan } from './survival.ts'

/**
 * Detects a self-deadlock: returns a description of a lock of the same session that blocks the call. Ignores
 * calls and locks with an owner. Visits at most `visitMax` locks with a range, and as many without.
 */
export function ownBlockingLock(waiter: WantingCopy, visitMax: number): string | undefined {
  if (!isOfSession(waiter)) return undefined
  const own = findOwn(waiter, visitMax)
  return own === undefined ? undefined : describeSelfDeadlock(waiter, own)
}

export function describeSelfDeadlock(waiter: WantingCopy, own: MasterCopy): string {
  const { mode } = waiter.wanted
  const name = showKey(waiter.resource.key)
  return `the session waits for ${mode} on ${name}, which its own lock ${own.sessionLock} holds in ${own.granted}`
}

function findOwn(waiter: WantingCopy, visitMax: number): MasterCopy | undefined {
  const { resource, wanted } = waiter
  const { mode, range } = wanted
  let found: MasterCopy | undefined
  let visited = 0
  /** Returns true to stop the search. */
  const visit = (holder: MasterCopy): boolean => {
    if (isOwn(holder, waiter)) found = holder
    visited += 1
    return found !== undefined || visited >= visitMax
  }
  resource.held.somePart(mode, range, visit)
  if (found !== undefined) return found
  visited = 0
  for (const holder of resource.wholeHolders()) if (visit(holder)) break
  return found
}

function isOwn(holder: MasterCopy, waiter: MasterCopy): boolean {
  const isSame = holder.holder === waiter.holder && holder.session === waiter.session
  if (!isSame || !isOfSession(holder) || isOrphan(holder)) return false
  return !has(holder.traits, flag.noDeadlockBlock) && isBlocking(holder, waiter)
}

/** True when the lock belongs to its session, and not to an owner or to itself alone. */
export function isOfSession({ owner, traits }: MasterCopy): boolean {
  return owner === undefined && !has(traits, flag.alone)
}
