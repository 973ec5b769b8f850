/**
 * Converts an uncontended lock in compact form (lone lock) to its master copy. `holder/lone-index.ts` does
 * the same for the holder table.
 */
import { newCopy } from '../master/new-copy.ts'
import type { MasterCopy, Resource } from '../master/resource.ts'
import { onlyAttempt as ask, type LoneLock, modeOf, tokenOfLone } from '../model/lone-lock.ts'
import { emptyValue } from '../model/value-block.ts'
import type { ClusterView } from '../services/services.ts'

/** Puts the copy among the granted locks of the resource. */
export function masterCopyOf(
  { view }: ClusterView,
  lone: LoneLock,
  resource: Resource,
  lock: number,
): MasterCopy {
  const { session, lock: sessionLock, terms: flags, since } = lone
  const { label } = lone.common
  const fields = { lock, ask, session, sessionLock, flags, ...(label && { label }) }
  const copy = newCopy(resource, view.self, fields, since)
  copy.queue = 'granted'
  copy.granted = modeOf(lone)
  copy.token = tokenOfLone(lone)
  resource.insert(copy)
  return copy
}

/** True when an open tree has only this granted lock, and nobody wrote a value there. */
export function isOnlyLock({ resource, queue, range }: MasterCopy): boolean {
  const { tree, size, unlocking, value } = resource
  const isOnly = size === 1 && unlocking === undefined && tree.resources.size === 1
  const isWhole = queue === 'granted' && range === undefined
  return isOnly && isWhole && tree.state === 'open' && value === emptyValue && !tree.byHash
}
