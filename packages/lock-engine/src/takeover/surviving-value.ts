/**
 * Chooses the value block of a resource after a takeover.
 *
 * Invariant: a value is valid only if no newer write can have been lost. For example, a CR holder reads a
 * value, a PW holder overwrites it, and the writer fails along with the master. The surviving copy is stale,
 * and must not be reported as valid.
 *
 * A surviving old master hands its value over. A holder's value wins if its sequence number is higher: it was
 * written in a down-conversion that the old master never received.
 *
 * If the master failed, the holders' values decide. A lock in CW, PR, PW or EX with no range and no owner
 * excludes all other writers, so its value is current unless a holder knows a higher sequence number. Without
 * a current value, the newest is kept and marked invalid. If no survivor used the value block, it is empty
 * and invalid.
 */

import type { MasterCopy } from '../master/resource.ts'
import { type LockId, lockKey } from '../model/lock-id.ts'
import { canWriteValue, rankOf } from '../model/lock-mode.ts'
import type { ValueBlock } from '../model/messages.ts'
import { emptyValue, invalidated } from '../model/value-block.ts'
import { forEachInSteps, type Job } from '../services/long-work.ts'
import type { RebuiltLock, RebuiltResource } from './rebuild-state.ts'

/** `idle`: the locks whose final write is empty. The caller applies the other final writes afterwards. */
export function* survivingValue(
  rebuilt: RebuiltResource,
  idle: readonly LockId[],
): Job<ValueBlock> {
  const { resource, locks, known } = rebuilt
  let newest: ValueBlock = { ...emptyValue, valid: false }
  let current: ValueBlock | undefined
  yield* forEachInSteps(resource.allCopies(), (copy) => {
    const lock = locks.get(copy)
    if (lock?.value === undefined) return
    const { value } = lock
    if (value.sequence > newest.sequence) newest = value
    const isNewer = current === undefined || value.sequence > current.sequence
    if (isNewer && excludesWriters(copy, lock) && value.sequence === lock.known) current = value
  })
  const isOutdated = current !== undefined && current.sequence < Math.max(known, newest.sequence)
  const survivor =
    (yield* handedOverValue(rebuilt, newest, idle)) ?? (isOutdated ? undefined : current)
  return survivor ?? { bytes: newest.bytes, sequence: yield* nextSequence(rebuilt), valid: false }
}

function excludesWriters(copy: MasterCopy, lock: RebuiltLock): boolean {
  if (copy.granted === undefined || lock.unlock !== undefined) return false
  return rankOf(copy.granted) > rankOf('CR') && hasWholeResource(copy, lock)
}

/** True for a lock on all of the resource without an owner. A conversion in flight to a range may have let other writers in. */
export function hasWholeResource({ range, owner }: MasterCopy, lock?: RebuiltLock): boolean {
  return range === undefined && owner === undefined && lock?.conversion?.range === undefined
}

/**
 * The sequence number for a value that is marked not valid. The number rises, so that no holder takes this value for the valid
 * one. The number stays when a lock in PW or EX is the only writer. The writer's holder counts its writes from the number
 * that it knows.
 */
function* nextSequence({ resource, locks, known }: RebuiltResource): Job<number> {
  let hasOnlyWriter = false
  yield* forEachInSteps(resource.copies(), (copy) => {
    hasOnlyWriter ||= canWriteValue(copy.granted) && hasWholeResource(copy, locks.get(copy))
  })
  return known + (hasOnlyWriter ? 0 : 1)
}

function* handedOverValue(
  rebuilt: RebuiltResource,
  newest: ValueBlock,
  idle: readonly LockId[],
): Job<ValueBlock | undefined> {
  const { resource, known, handedOver } = rebuilt
  if (handedOver === undefined) return undefined
  const { value, writers } = handedOver
  if (newest.sequence > value.sequence) return newest
  // A holder that never read the value has marked it not valid in a down-conversion.
  if (known > value.sequence) return { ...value, valid: false, sequence: known }
  const unreported = new Set<string>()
  yield* forEachInSteps(writers, (writer) => unreported.add(lockKey(writer)))
  yield* forEachInSteps(resource.allCopies(), (copy) => unreported.delete(lockKey(copy)))
  yield* forEachInSteps(idle, (lock) => unreported.delete(lockKey(lock)))
  // A writer that nobody reports was lost, before or after the old master went.
  return unreported.size === 0 ? value : invalidated(value)
}
