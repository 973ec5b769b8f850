/**
 * Two holders may report one lock of a program: a backup and its partner, or an adopter and its former lock. The new
 * master joins these pairs again, before it looks for conflicts between the locks.
 */

import { pairAgain, pairUp } from '../master/backups.ts'
import type { MasterTable } from '../master/master-table.ts'
import { firstTakenSession } from '../master/orphans.ts'
import type { MasterCopy } from '../master/resource.ts'
import { isOrphan, noteAdopted, noteSurvival, partnerOf } from '../master/survival.ts'
import { flag, has } from '../model/flags.ts'
import { type LockId, lockKey } from '../model/lock-id.ts'
import type { UnlockInFlight } from '../protocol/transfer.ts'
import type { RebuiltResource } from './rebuild-state.ts'

/** The keys of the former locks that these copies have adopted. */
export function formersOf(copies: Iterable<MasterCopy>): ReadonlySet<string> {
  return new Set([...copies].flatMap(({ survival }) => survival?.adopted?.from ?? []).map(lockKey))
}

/** A lock that ended with the change of view, and the former lock that it had adopted. */
interface Ended extends LockId {
  readonly unlock: UnlockInFlight
  readonly adopted?: LockId
}

export function joinPairs(
  table: MasterTable,
  rebuilt: RebuiltResource,
  ended: readonly Ended[],
): void {
  const { resource } = rebuilt
  const leftOrphans = pairByNames(table, rebuilt)
  pairByTokens([...resource.allCopies()])
  const formerByEnded = formersOfEnded(table, rebuilt, ended, leftOrphans)
  for (const former of formerByEnded.values()) adoptAgain(table, rebuilt, former, undefined)
  for (const adopter of resource.allCopies()) {
    const from = adopter.survival?.adopted?.from
    // The adopted lock may have ended before its own former lock. Then the adopter waits for that one.
    const earlier = from && formerByEnded.get(lockKey(from))
    const former = earlier ?? table.copies.on(resource, from)
    if (former !== undefined) adoptAgain(table, rebuilt, former, adopter)
    else if (adopter.survival !== undefined) noteSurvival(adopter, { adopted: undefined })
  }
}

/** The former locks that are still there, by the keys of their ended adopters. */
function formersOfEnded(
  { copies }: MasterTable,
  { resource }: RebuiltResource,
  ended: readonly Ended[],
  leftOrphans: ReadonlyMap<string, MasterCopy>,
): ReadonlyMap<string, MasterCopy> {
  const formers = new Map<string, MasterCopy>()
  for (const lock of ended) {
    // The lock may have been the heir of the backup that the orphan names.
    const names = lock.unlock.isBackup === true ? [] : [lock, lock.adopted ?? lock]
    const [orphan] = names.flatMap((name) => leftOrphans.get(lockKey(name)) ?? [])
    const former = orphan ?? copies.on(resource, lock.adopted)
    if (former !== undefined) formers.set(lockKey(lock), former)
  }
  return formers
}

/**
 * Joins the pairs in which one record names the other lock. A backup names its original partner, which another session may
 * have inherited since.
 *
 * An orphan gets a new `LockId` when its node leaves, and its adopter or backup does not know that one. So the orphan names
 * the other lock instead. Returns such orphans, by the keys of the locks that they name.
 */
function pairByNames(
  { copies }: MasterTable,
  { resource, locks }: RebuiltResource,
): ReadonlyMap<string, MasterCopy> {
  const adopters = new Map<string, MasterCopy>()
  const naming: [MasterCopy, LockId][] = []
  for (const copy of resource.allCopies()) {
    const [from, named] = [copy.survival?.adopted?.from, locks.get(copy)?.partner]
    if (named !== undefined) naming.push([copy, named])
    else if (from !== undefined) adopters.set(lockKey(from), copy)
  }
  const leftOrphans = new Map<string, MasterCopy>()
  // A later pair replaces an earlier one. So the master first pairs ended backups, then those whose partners have moved.
  const rank = ([copy, named]: [MasterCopy, LockId]): number =>
    copy.placed ? Number(!adopters.has(lockKey(named))) : -1
  for (const [copy, named] of naming.sort((a, b) => rank(a) - rank(b))) {
    const other = adopters.get(lockKey(named)) ?? copies.on(resource, named)
    const isLeftOrphan = copy.session > firstTakenSession
    if (isLeftOrphan) leftOrphans.set(lockKey(named), copy)
    if (other === undefined) continue
    if (isLeftOrphan)
      joinLeftOrphan(copy, other, copies.on(resource, other.survival?.adopted?.from))
    else pairUp(other, copy)
  }
  return leftOrphans
}

/**
 * Joins an orphan with the backup or adopter that it names. An adopter that has got another orphan (`former`) keeps that one.
 */
function joinLeftOrphan(orphan: MasterCopy, named: MasterCopy, former?: MasterCopy): void {
  if (has(named.traits, flag.backup)) pairUp(orphan, named)
  else if (former === undefined || !isOrphan(former)) noteAdopted(named, orphan)
}

/**
 * Pairs each remaining backup with the lock of the same token, because only partners share a token. A backup without a token
 * cannot write the value block, so it needs no partner.
 */
function pairByTokens(copies: readonly MasterCopy[]): void {
  const isLeft = (copy: MasterCopy): boolean =>
    partnerOf(copy) === undefined && copy.token !== undefined
  if (!copies.some((copy) => has(copy.traits, flag.backup) && isLeft(copy))) return
  // A lock that is being adopted counts at its new holder.
  const formers = formersOf(copies)
  const left = copies.filter((copy) => isLeft(copy) && !formers.has(lockKey(copy)))
  for (const same of Map.groupBy(left, ({ token }) => token).values()) {
    const backup = same.find(({ traits }) => has(traits, flag.backup))
    const lock = same.find(({ traits }) => !has(traits, flag.backup))
    if (lock !== undefined && backup !== undefined) pairUp(lock, backup)
  }
}

/** The former holder had not heard of the adoption. Its value block no longer counts, nor what its unlock writes. */
function adoptAgain(
  { adoptions }: MasterTable,
  { locks }: RebuiltResource,
  former: MasterCopy,
  adopter: MasterCopy | undefined,
): void {
  adoptions.begin(former, adopter)
  if (adopter !== undefined && partnerOf(adopter) === undefined) pairAgain(former, adopter)
  adoptions.askToLetGo(former)
  const lock = locks.get(former)
  if (lock === undefined) return
  lock.value = undefined
  lock.unlock &&= { invalidate: false }
}
