/**
 * Retained locks: the locks of nodes that a view has removed.
 *
 * Invariant: they keep blocking others until the view is active, when the master frees them all. A
 * partitioned node may not know that it was evicted, and its programs keep using their locks until their
 * leases expire. Freeing a lock earlier would give it two holders.
 */

import { BusyMap } from '@holdfast/primitives/internal'
import type { MasterCopy, Resource } from '../master/resource.ts'
import { noteSurvival } from '../master/survival.ts'
import { canWriteValue } from '../model/lock-mode.ts'
import { invalidated } from '../model/value-block.ts'
import type { Job } from '../services/long-work.ts'

/**
 * Stops granting to a removed node. A queued call of a session that can fail over keeps its position for a
 * reclaim; any other call ends. Returns true if the lock is retained.
 */
export function retain(copy: MasterCopy): boolean {
  if (copy.route !== undefined && copy.placed && copy.queue !== 'granted') {
    noteSurvival(copy, { retained: true })
    return true
  }
  const isUnlocking = copy.resource.unlocking?.has(copy) === true
  copy.resource.end(copy)
  noteSurvival(copy, { retained: true })
  if (isUnlocking) return copy.granted !== undefined || copy.route !== undefined
  copy.wanted = undefined
  if (copy.granted === undefined) return false
  copy.queue = 'granted'
  copy.resource.insert(copy)
  return true
}

/**
 * Frees retained locks. A holder of PW or EX may have been about to write a newer value. So the value block is
 * marked not valid, whether or not the holder used it.
 */
export function* freeRetained(retained: readonly MasterCopy[]): Job<Iterable<Resource>> {
  const resources = new BusyMap<Resource, Resource>()
  for (const copy of retained) {
    const { resource } = copy
    resource.remove(copy)
    // A sweep that is under way must not free the lock again.
    copy.route = undefined
    if (canWriteValue(copy.granted)) resource.value = invalidated(resource.value)
    resources.set(resource, resource)
    yield
  }
  return resources.values()
}
