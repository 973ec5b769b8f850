/** Describes one lock at its master, for this or another node. */

import type { Instant } from '@holdfast/primitives'
import { defined } from '@holdfast/primitives/internal'
import { blockingHolders, callsHeldUpBy, lookMax, queuedBefore } from '../master/blockers.ts'
import type { MasterTable } from '../master/master-table.ts'
import type { MasterCopy } from '../master/resource.ts'
import { isOrphan } from '../master/survival.ts'
import { flag, has } from '../model/flags.ts'
import type { LockMode } from '../model/lock-mode.ts'
import {
  type LockFacts,
  type LockInfo,
  type LockInfoDetails,
  type LockInfoRef,
  namesMax,
  type QueryFilter,
} from '../protocol/query-messages.ts'
import { wholeMs } from '../services/lock-times.ts'
import { isSample } from './abridge.ts'

export function factsOf(copy: MasterCopy): LockFacts {
  const { queue, granted, wanted, token, range, owner, label, priority, traits, parent } = copy
  return defined<LockFacts>({
    queue,
    granted,
    token,
    range,
    owner,
    label,
    priority,
    parent,
    wanted: wanted?.mode,
    wantedRange: wanted?.range,
    persistent: has(traits, flag.persistent) || undefined,
    kept: has(traits, flag.keep) || undefined,
    orphan: isOrphan(copy) || undefined,
  })
}

export interface DescribeOptions {
  readonly now: Instant
  /** The lock's position in its queue, from 0; `undefined` when granted. */
  readonly position: number | undefined
  /** The table for the details. Absent: no details. */
  readonly masters?: MasterTable
}

export function describeLock(
  copy: MasterCopy,
  { now, position, masters }: DescribeOptions,
): LockInfo {
  const { resource, holder, session, sessionLock, since } = copy
  return {
    key: resource.key,
    holder,
    session,
    lock: sessionLock,
    ...factsOf(copy),
    forMs: wholeMs(now, since),
    ...(position === undefined ? {} : { position }),
    ...(isSample(copy) && { alike: copy.alike }),
    ...(masters === undefined || isSample(copy) ? {} : { details: detailsOf(copy, masters, now) }),
  }
}

/** Adds whom the lock belongs to, where its other facts do not tell. */
export function marked(info: LockInfo, copy: MasterCopy, { contended }: QueryFilter): LockInfo {
  const { owner, traits, wanted } = copy
  if (isOrphan(copy)) return info
  const isExempt = wanted
    ? has(wanted.flags, flag.noDeadlockWait)
    : has(traits, flag.noDeadlockBlock)
  const isOfSession = owner === undefined && !has(traits, flag.alone) && !isExempt
  return contended === true && isOfSession ? { ...info, ofSession: true } : info
}

function detailsOf(copy: MasterCopy, masters: MasterTable, now: Instant): LockInfoDetails {
  const { resource } = copy
  const { bytes, sequence, valid } = resource.value
  const wholeHolders = resource.granted.size + resource.converting.size
  const calls = resource.converting.size + resource.waiting.size
  const before = firstNames(blockersOf(copy), now)
  const behind = firstNames(blockedBy(copy), now)
  return {
    value: { bytes, sequence, valid },
    granted: resource.granted.size + resource.parts.size,
    converting: resource.converting.size,
    waiting: resource.waiting.size,
    resourcesBelow: masters.trees.countBelow(resource.key),
    locksBelow: masters.copies.countBelow(copy),
    blockedBy: before.names,
    moreBlockedBy: before.more || (copy.wanted !== undefined && wholeHolders > lookMax),
    blocks: behind.names,
    moreBlocks: behind.more || (copy.granted !== undefined && calls > lookMax),
  }
}

interface Named {
  readonly copy: MasterCopy
  readonly mode: LockMode | undefined
}

function* blockersOf(copy: MasterCopy): Iterable<Named> {
  const holders = blockingHolders(copy, namesMax + 1)
  for (const holder of holders) yield { copy: holder, mode: holder.granted }
  for (const other of queuedBefore(copy)) {
    if (!holders.has(other)) yield { copy: other, mode: other.wanted?.mode }
  }
}

function* blockedBy(copy: MasterCopy): Iterable<Named> {
  for (const other of callsHeldUpBy(copy, namesMax + 1))
    yield { copy: other, mode: other.wanted?.mode }
}

function firstNames(
  all: Iterable<Named>,
  now: Instant,
): { readonly names: readonly LockInfoRef[]; readonly more: boolean } {
  const names: LockInfoRef[] = []
  for (const { copy, mode } of all) {
    if (names.length === namesMax) return { names, more: true }
    const { holder, session, sessionLock, queue, since } = copy
    const forMs = wholeMs(now, since)
    names.push({ holder, session, lock: sessionLock, queue, mode: mode ?? 'NL', forMs })
  }
  return { names, more: false }
}

/** An upper bound for the lock's bytes in a message. A number counts 9 bytes. */
export function sizeOf({ key, owner = '', label = '', details }: LockInfo): number {
  const own = 300 + 2 * key.length + 3 * (owner.length + label.length)
  if (details === undefined) return own
  const { value, blockedBy: before, blocks } = details
  return own + 250 + value.bytes.length + 100 * (before.length + blocks.length)
}
