/**
 * Converts an uncontended lock in compact form (lone lock) to its master copy. `holder/lone-index.ts` does
 * the same for the holder table.
 */

import { newCopy } from '../master/new-copy.ts'
import type { MasterCopy, Resource } from '../master/resource.ts'
import { noteSurvival } from '../master/survival.ts'
import { canWriteValue } from '../model/lock-mode.ts'
import {
  onlyAttempt as ask,
  type LoneLock,
  modeOf,
  tokenOfLone,
  valueOfLone,
} from '../model/lone-lock.ts'
import type { WriterRecord } from '../protocol/transfer.ts'
import type { ClusterView } from '../services/services.ts'
import { type HalfOwner, isMasterHalf } from './master-halves.ts'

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
  resource.value = valueOfLone(lone)
  copy.queue = 'granted'
  copy.granted = modeOf(lone)
  copy.token = tokenOfLone(lone)
  if (isMasterHalf(lone) && lone.group.state === 'stranded') noteSurvival(copy, { stranded: true })
  resource.insert(copy)
  return copy
}

/** The writers that the old master of this lock would have named in its `value` record. */
export function writersOf(
  lone: LoneLock,
  { holder, route }: Pick<HalfOwner, 'holder' | 'route'>,
  lock: number,
): WriterRecord[] {
  const name = route && { name: { id: route.id, lock: lone.lock, call: 0 } }
  return canWriteValue(modeOf(lone)) ? [{ holder, lock, done: 0, ...name }] : []
}
