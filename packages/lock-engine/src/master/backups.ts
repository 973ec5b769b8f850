/**
 * A program can hold one thing through two nodes: by a lock of its session, and by a backup of that lock in another
 * session. The master knows both as *twins*, which do not conflict. So the program keeps the lock when either node
 * dies.
 *
 *   the first lock ends, and nobody used the backup ──► the backup is an ordinary lock
 *   the program goes on with the backup (`took`) ──► the backup adopts the first lock: see `Adoptions`
 */
import { flag, has } from '../flags.ts'
import { isSame } from '../ranges/range.ts'
import type { MasterCopy } from './resource.ts'
import { isGhost } from './survival.ts'

/** True for a backup that nobody uses, beside the lock itself. Lists leave it out. */
export function isBackup({ twin, traits }: MasterCopy): boolean {
  return twin !== undefined && has(traits, flag.backup)
}

/** True for a lock whose backup has gone to a later session. The program goes on with that one. */
export function isOvertaken(copy: MasterCopy): boolean {
  return copy.twin !== undefined && !isBackup(copy) && !isBackup(copy.twin)
}

export function pairUp(lock: MasterCopy, backup: MasterCopy): void {
  // The lock may have been a backup itself, whose holder has not heard that the other one has gone.
  lock.traits &= ~flag.backup
  lock.twin = backup
  backup.twin = lock
}

/** Puts the new holder of a lock in the place of the former one. */
export function pairAgain(former: MasterCopy, heir: MasterCopy): void {
  const { twin } = former
  if (twin === undefined) return
  former.twin = undefined
  heir.twin = twin
  twin.twin = heir
}

/** Parts a lock that has ended from its twin, or a backup that is used from its lock. Returns the twin. */
export function part(copy: MasterCopy): MasterCopy | undefined {
  const { twin } = copy
  if (twin === undefined) return undefined
  copy.twin = undefined
  twin.twin = undefined
  copy.traits &= ~flag.backup
  twin.traits &= ~flag.backup
  return twin
}

/**
 * True when a lost lock leaves its value as it is, because the program has the other lock. The end of that one then
 * decides. A backup in another mode or range does not count: it is left over from a broken session.
 */
export function isHeldTwice({ twin, granted, range }: MasterCopy): boolean {
  return (
    twin?.placed === true && !isGhost(twin) && twin.granted === granted && isSame(twin.range, range)
  )
}
