/**
 * Replaces a node's older orphans by the placeholders of their backings, as the crash of that node would. A full lock takes
 * kilobytes, and has to be handed over when its node leaves. A reservation on an unused name costs a view change nothing.
 *
 * Invariant (Y6): nothing is granted between the end of the lock and its placeholder. So only a master replaces its own orphans.
 */
import type { HeldLock } from '../holder/lock.ts'
import type { Reserved } from '../master/reserved.ts'
import type { MasterCopy } from '../master/resource.ts'
import { isOrphan } from '../master/survival.ts'
import { emptyValue } from '../model/value-block.ts'
import type { ReclaimTables } from '../reclaim/tables.ts'

/** See `LockEngine.reserved.replaceOldOrphans`. */
export function replaceOldOrphans(
  tables: ReclaimTables,
  isChanging: (session: number, lock: number) => boolean,
): boolean {
  const { holders, limits } = tables
  const { recentOrphans } = holders.registry
  if (recentOrphans.size <= limits.backlogFrom) return false
  let left = limits.portion
  for (const lock of recentOrphans) {
    if (recentOrphans.size <= limits.backlogFrom) return false
    if (isChanging(lock.session, lock.sessionLock)) return false
    if (left-- <= 0) return true
    recentOrphans.delete(lock)
    const copy = tables.masters.copies.get(tables.view.self, lock.number)
    const reserved = copy && isAtRest(tables, lock) ? soleReservationOf(tables, copy) : undefined
    if (copy === undefined || reserved?.backing === undefined) continue
    reserved.backing.replacement = reserved
    replace(tables, lock, copy)
  }
  return false
}

/** A placeholder counts for no user's quota, and has no locks below it. */
function isAtRest({ holders }: ReclaimTables, lock: HeldLock): boolean {
  const { pending, cancel, unlock, partner, survival, below, session } = lock
  if ((pending ?? cancel ?? unlock ?? partner) !== undefined || below?.size) return false
  return survival?.orphan === 'sent' && !holders.registry.quotas.count(session)
}

/** Only if the orphan is alone on its resource, and that reservation says just what it is. */
function soleReservationOf({ masters }: ReclaimTables, copy: MasterCopy): Reserved | undefined {
  const { resource } = copy
  if (resource.tree.state !== 'open' || !isOrphan(copy)) return undefined
  masters.placeholders.place(resource)
  if (resource.size !== 1) return undefined
  const [only, ...others] = masters.placeholders.backings.reservationsOn(resource.key)
  if (only?.backing?.lock !== copy || others.length > 0) return undefined
  return !masters.placeholders.unwanted.has(only.id) && only.isClaimOf(copy) ? only : undefined
}

function replace(tables: ReclaimTables, lock: HeldLock, copy: MasterCopy): void {
  const { masters, holders } = tables
  const { resource } = copy
  tables.onOrphanEnd?.(lock.session)
  lock.granted = undefined
  holders.removeIfOver(lock)
  resource.end(copy)
  masters.copies.delete(copy)
  // Y6. Without a value to keep, the next request makes the placeholder.
  if (resource.value !== emptyValue || !masters.placeholders.isBacklog)
    masters.placeholders.place(resource)
  else masters.placeholders.backings.leave(resource)
  masters.noteIdle(resource)
}
