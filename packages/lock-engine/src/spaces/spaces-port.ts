import type { HolderTable } from '../holder/holder-table.ts'
import { internalSession } from '../holder/session-calls.ts'
import { modeOf } from '../lone/lone-lock.ts'
import type { LoneLocks } from '../lone/lone-locks.ts'
import { nameOf } from '../resource-key.ts'
import type { ClusterView, Services } from '../services.ts'
import type { SpacesPort } from './port.ts'

/** Gives the lockspaces their services from the tables of the same engine. */
export function spacesPort(
  engine: Services & ClusterView,
  holders: HolderTable,
  lone: LoneLocks,
): SpacesPort {
  const { calls, registry } = holders
  return {
    call: (call) => calls.call(internalSession, call),
    event: (session, event) => engine.event(session, event),
    *locksOf(session, space) {
      const entry = registry.sessions.get(session)
      // Both lists are of one moment, because a lock may change from one form to the other.
      const full = [...registry.locksOfSession(session)]
      for (const { common, lock } of entry?.lone.each() ?? []) {
        yield common.space === space ? { lock, level: 0 } : undefined
      }
      for (const { sessionLock: lock, key, unlock, pending } of full) {
        const { space: own, path = [] } = nameOf(key)
        const found = { lock, level: path.length, isPending: pending !== undefined }
        yield own === space && unlock === undefined ? found : undefined
      }
    },
    modeOf(session, lock) {
      const found = registry.sessions.get(session)?.lone.get(lock)
      return found === undefined ? registry.lockOf(session, lock)?.granted : modeOf(found)
    },
    doom(session, number) {
      const lock = registry.lockOf(session, number)
      if (lock !== undefined && holders.isHeard(session)) calls.doom(lock)
    },
    discard(session, number, tell) {
      // The locks of a continued session belong to its heir.
      if (!holders.isHeard(session)) return
      const lock = registry.lockOf(session, number)
      if (lock !== undefined || lone.free(session, number)) tell()
      if (lock !== undefined) calls.discard(lock)
    },
  }
}
