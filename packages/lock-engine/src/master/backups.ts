/**
 * The master joins and separates *partners*: a program's first lock, and its backup in a session on another node.
 * Partners do not conflict. So the program keeps the resource when either node dies.
 *
 *   the first lock ends, and nobody used the backup ──► the backup blocks like an ordinary lock, and leaves no orphan
 *   an heir gets the first lock, or its unlock writes a value ──► the backup only blocks until it ends, like a former lock
 *   the program goes on with the backup (`took`) ──► the backup adopts the first lock: see `adoptions.ts`
 *   a queued conversion of the first lock waits only for the backup ──► the master notifies the backup, and grants after its end
 *   the first lock becomes an orphan ──► no other program can adopt it before the backup has ended
 */
import { flag, has } from '../model/flags.ts'
import { isCompatible } from '../model/lock-mode.ts'
import { isSame } from '../model/range.ts'
import type { MasterCopy } from './resource.ts'
import { isOrphan, isStranded, noteSurvival, partnerOf } from './survival.ts'

/** True for a backup that has its partner, and that nobody uses. Lists leave it out. */
export function isBackup(copy: MasterCopy): boolean {
  return partnerOf(copy) !== undefined && has(copy.traits, flag.backup)
}

/** True for a lock whose backup has gone to a later session. The program goes on with that one. */
export function isBackupInUse(copy: MasterCopy): boolean {
  const partner = partnerOf(copy)
  return partner !== undefined && !isBackup(copy) && !isBackup(partner)
}

/** The backup that a conversion of this lock waits for. A program gives a compatible backup up after the grant. */
export function backupInTheWay(lock: MasterCopy): MasterCopy | undefined {
  const backup = partnerOf(lock)
  if (backup?.placed !== true || !isBackup(backup) || isStranded(backup)) return undefined
  return isCompatible(backup.granted ?? 'NL', lock.wanted?.mode ?? 'NL') ? undefined : backup
}

/** True for the backup of a lock whose conversion is queued. Like that lock, it gets no ordinary notices. */
export function backsConversion(copy: MasterCopy): boolean {
  return isBackup(copy) && partnerOf(copy)?.wanted !== undefined
}

export function pairUp(lock: MasterCopy, backup: MasterCopy): void {
  // At a new master, several locks may name the same partner.
  unpair(lock)
  unpair(backup)
  // The lock may have been a backup itself, whose holder has not heard that the other one has gone.
  lock.traits &= ~flag.backup
  noteSurvival(lock, { partner: backup })
  noteSurvival(backup, { partner: lock })
}

/** Puts the new holder of a lock in the place of the former one. */
export function pairAgain(former: MasterCopy, adopter: MasterCopy): void {
  const partner = partnerOf(former)
  if (partner === undefined) return
  noteSurvival(former, { partner: undefined })
  noteSurvival(adopter, { partner })
  noteSurvival(partner, { partner: adopter })
}

/** Separates a lock that has ended from its partner, or a backup that is used from its lock. Returns the partner. */
export function unpair(copy: MasterCopy): MasterCopy | undefined {
  const partner = partnerOf(copy)
  if (partner === undefined) return undefined
  noteSurvival(copy, { partner: undefined })
  noteSurvival(partner, { partner: undefined })
  if (isOrphan(partner)) partner.resource.noteOrphan(partner)
  return partner
}

/**
 * True when the program still holds the resource through the partner of this lost lock. The value block then stays valid until
 * the partner ends. A backup in another mode or range does not count: it is left over from a broken session.
 */
export function isHeldTwice({ survival, granted, range }: MasterCopy): boolean {
  const partner = survival?.partner
  return (
    partner?.placed === true &&
    !isStranded(partner) &&
    partner.granted === granted &&
    isSame(partner.range, range)
  )
}
