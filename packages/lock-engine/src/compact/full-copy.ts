/**
 * Converts a compact lock to its master copy. `holder/compact-index.ts` does the same for the holder table.
 */

import { newCopy } from '../master/new-copy.ts'
import type { MasterCopy, Resource } from '../master/resource.ts'
import { noteSurvival } from '../master/survival.ts'
import {
  onlyAttempt as ask,
  type CompactLock,
  modeOf,
  tokenOfCompact,
  valueOfCompact,
} from '../model/compact-lock.ts'
import { canWriteValue } from '../model/lock-mode.ts'
import type { WriterRecord } from '../protocol/transfer.ts'
import type { ClusterView } from '../services/services.ts'
import { type CopyOwner, isMasterCopy } from './master-copies.ts'

/** Puts the copy among the granted locks of the resource. */
export function masterCopyOf(
  { view }: ClusterView,
  compact: CompactLock,
  resource: Resource,
  lock: number,
): MasterCopy {
  const { session, lock: sessionLock, terms: flags, since } = compact
  const { label } = compact.common
  const fields = { lock, ask, session, sessionLock, flags, ...(label && { label }) }
  const copy = newCopy(
    resource,
    isMasterCopy(compact) ? compact.group.holder : view.self,
    fields,
    since,
  )
  resource.value = valueOfCompact(compact)
  copy.queue = 'granted'
  copy.granted = modeOf(compact)
  copy.token = tokenOfCompact(compact)
  if (isMasterCopy(compact) && compact.group.state === 'retained')
    noteSurvival(copy, { retained: true })
  resource.insert(copy)
  return copy
}

/** The writers that the old master of this lock would have named in its `value` record. */
export function writersOf(
  compact: CompactLock,
  { holder, route }: Pick<CopyOwner, 'holder' | 'route'>,
  lock: number,
): WriterRecord[] {
  const name = route && { name: { id: route.id, lock: compact.lock, call: 0 } }
  return canWriteValue(modeOf(compact)) ? [{ holder, lock, done: 0, ...name }] : []
}
