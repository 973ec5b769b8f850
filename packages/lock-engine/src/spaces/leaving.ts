/** Checks whether a session may leave a lockspace, and frees its locks there. */

import type { CompactLocks } from '../compact/compact-locks.ts'
import type { HolderTable } from '../holder/holder-table.ts'
import type { SessionLocks } from '../holder/registry.ts'
import { modeOf } from '../model/compact-lock.ts'
import { leaveError } from '../model/leave-error.ts'
import { nameOf } from '../model/resource-key.ts'
import type { Job } from '../services/long-work.ts'
import type { Services } from '../services/services.ts'
import type { LeaveCall } from './space.ts'

/** The tables that have the locks of sessions. */
export interface SessionTables extends Services {
  readonly holders: HolderTable
  readonly compact: CompactLocks
}

interface SpaceLock {
  readonly lock: number
  /** True when a request or a conversion of the lock has not ended. */
  readonly isPending?: boolean
  /** How many resources are above the lock's own: 0 for a root. */
  readonly level: number
}

/** Discards the locks of a session that leaves a lockspace. Returns an error message if it may not leave. */
export function* discardLocks(
  tables: SessionTables,
  session: number,
  { space, force }: LeaveCall,
): Job<string | undefined> {
  const { holders } = tables
  const entry = holders.registry.sessions.get(session)
  if (entry === undefined) return leaveError(force, 0, 0)
  const byLevel: number[][] = []
  const pending: number[] = []
  let [all, used] = [0, 0]
  for (const found of locksIn(entry, space)) {
    yield
    if (found === undefined) continue
    const locks = byLevel[found.level] ?? []
    byLevel[found.level] = locks
    locks.push(found.lock)
    all += 1
    if (found.isPending === true) pending.push(found.lock)
    else if (isUsed(entry, found.lock)) used += 1
  }
  // A pending call may be granted at any time, so check these locks and mark them lost without yielding.
  const unused = pending.filter((lock) => !isUsed(entry, lock))
  const error = leaveError(force, all, used + pending.length - unused.length)
  if (error !== undefined) return error
  for (const lock of unused.flatMap((number) => entry.locks.get(number) ?? [])) {
    if (holders.getsEvents(session)) holders.calls.markLost(lock)
  }
  // Children go before their parents.
  for (const locks of byLevel.toReversed()) yield* discard(tables, session, locks)
  return undefined
}

/** Skips locks that are being unlocked. Yields `undefined` for each lock that does not match. */
function* locksIn(
  { locks, compact }: SessionLocks,
  space: string,
): Iterable<SpaceLock | undefined> {
  // Snapshot both lists together, because a lock may switch between compact and full form.
  const full = [...locks.values()]
  for (const { common, lock } of compact.each()) {
    yield common.space === space ? { lock, level: 0 } : undefined
  }
  for (const { sessionLock: lock, key, unlock, pending } of full) {
    const { space: own, path = [] } = nameOf(key)
    const found = { lock, level: path.length, isPending: pending !== undefined }
    yield own === space && unlock === undefined ? found : undefined
  }
}

/** True when the lock is granted in more than NL. */
function isUsed({ locks, compact }: SessionLocks, lock: number): boolean {
  const found = compact.get(lock)
  const mode = found === undefined ? locks.get(lock)?.granted : modeOf(found)
  return mode !== undefined && mode !== 'NL'
}

/** Frees locks as the end of their session would, but a persistent lock leaves no orphan. */
function* discard(tables: SessionTables, session: number, numbers: readonly number[] = []): Job {
  const { holders, compact } = tables
  for (const lock of numbers) {
    // The locks of a session that has migrated belong to its new node.
    if (holders.getsEvents(session)) {
      const isFreed = compact.free(session, lock) !== undefined
      compact.expandOne(session, lock)
      const held = holders.registry.lockOf(session, lock)
      // The session gets `lost` before the completion of a pending call.
      if (held !== undefined || isFreed) tables.event(session, { kind: 'lost', lock })
      if (held !== undefined) holders.calls.discard(held)
    }
    yield
  }
}
