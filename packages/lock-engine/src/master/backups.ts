/**
 * A program can hold one thing through two nodes: by a lock of its session, and by a backup of that lock in another
 * session. The master knows both as *partners*, which do not conflict. So the program keeps the lock when either node
 * dies.
 *
 *   the first lock ends, and nobody used the backup ──► the backup is an ordinary lock
 *   the program goes on with the backup (`took`) ──► the backup adopts the first lock: see `Adoptions`
 */
import { flag, has } from '../flags.ts'
import { lockKey } from '../lock-id.ts'
import { isSame } from '../ranges/range.ts'
import type { MasterCopy } from './resource.ts'
import { isStranded } from './survival.ts'

/** True for a backup that has its partner, and that nobody uses. Lists leave it out. */
export function isBackup({ partner, traits }: MasterCopy): boolean {
  return partner !== undefined && has(traits, flag.backup)
}

/** True for a lock whose backup has gone to a later session. The program goes on with that one. */
export function isBackupInUse(copy: MasterCopy): boolean {
  return copy.partner !== undefined && !isBackup(copy) && !isBackup(copy.partner)
}

export function pairUp(lock: MasterCopy, backup: MasterCopy): void {
  // The lock may have been a backup itself, whose holder has not heard that the other one has gone.
  lock.traits &= ~flag.backup
  lock.partner = backup
  backup.partner = lock
}

/**
 * Pairs the backups whose locks a new master cannot find by their names, because those locks have moved on. Only a
 * lock and its backup have the same token. A backup without a token can spoil no value.
 */
export function pairByTokens(copies: readonly MasterCopy[]): void {
  const isLeft = ({ partner, token }: MasterCopy): boolean =>
    partner === undefined && token !== undefined
  if (!copies.some((copy) => has(copy.traits, flag.backup) && isLeft(copy))) return
  // A lock that is on its way counts at its new holder.
  const formers = new Set(
    copies.flatMap(({ survival }) => survival?.adopted?.from ?? []).map(lockKey),
  )
  const left = copies.filter((copy) => isLeft(copy) && !formers.has(lockKey(copy)))
  for (const same of Map.groupBy(left, ({ token }) => token).values()) {
    const backup = same.find(({ traits }) => has(traits, flag.backup))
    const lock = same.find(({ traits }) => !has(traits, flag.backup))
    if (lock !== undefined && backup !== undefined) pairUp(lock, backup)
  }
}

/** Puts the new holder of a lock in the place of the former one. */
export function pairAgain(former: MasterCopy, adopter: MasterCopy): void {
  const { partner } = former
  if (partner === undefined) return
  former.partner = undefined
  adopter.partner = partner
  partner.partner = adopter
}

/** Parts a lock that has ended from its partner, or a backup that is used from its lock. Returns the partner. */
export function part(copy: MasterCopy): MasterCopy | undefined {
  const { partner } = copy
  if (partner === undefined) return undefined
  copy.partner = undefined
  partner.partner = undefined
  copy.traits &= ~flag.backup
  partner.traits &= ~flag.backup
  return partner
}

/**
 * True when a lost lock leaves its value as it is, because the program has the other lock. The end of that one then
 * decides. A backup in another mode or range does not count: it is left over from a broken session.
 */
export function isHeldTwice({ partner, granted, range }: MasterCopy): boolean {
  return (
    partner?.placed === true &&
    !isStranded(partner) &&
    partner.granted === granted &&
    isSame(partner.range, range)
  )
}
