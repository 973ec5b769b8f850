/**
 * Converts an uncontended lock in compact form (lone lock) to its master copy. `holder/lone-index.ts` does
 * the same for the holder table.
 */

import { newCopy } from '../master/new-copy.ts'
import type { MasterCopy, Resource } from '../master/resource.ts'
import { noteSurvival } from '../master/survival.ts'
import { has } from '../model/flags.ts'
import { canWriteValue } from '../model/lock-mode.ts'
import { onlyAttempt as ask, type LoneLock, mark, modeOf, tokenOfLone } from '../model/lone-lock.ts'
import { emptyValue } from '../model/value-block.ts'
import type { ClusterView } from '../services/services.ts'
import { isMasterHalf } from './master-halves.ts'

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
  const copy = newCopy(resource, isMasterHalf(lone) ? lone.group.holder : view.self, fields, since)
  // As `survivingValue` decides for one lock that has never used the value block.
  if (has(flags, mark.rebuilt))
    resource.value = { ...emptyValue, sequence: canWriteValue(modeOf(lone)) ? 0 : 1, valid: false }
  copy.queue = 'granted'
  copy.granted = modeOf(lone)
  copy.token = tokenOfLone(lone)
  if (isMasterHalf(lone) && lone.group.state === 'stranded') noteSurvival(copy, { stranded: true })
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
