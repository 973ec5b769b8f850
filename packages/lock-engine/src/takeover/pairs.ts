/**
 * Two holders may report one lock of a program: a backup and its partner, or an adopter and its former lock. The new
 * master joins these pairs again, before it looks for conflicts between the locks.
 */
import { flag, has } from '../flags.ts'
import { type LockId, lockKey } from '../lock-id.ts'
import { pairUp } from '../master/backups.ts'
import type { MasterTable } from '../master/master-table.ts'
import { firstTakenSession } from '../master/orphans.ts'
import type { MasterCopy } from '../master/resource.ts'
import { noteAdopted, noteSurvival, partnerOf } from '../master/survival.ts'
import type { RebuiltResource } from './rebuild-state.ts'

/** The keys of the former locks that these copies have adopted. */
export function formersOf(copies: Iterable<MasterCopy>): ReadonlySet<string> {
  return new Set([...copies].flatMap(({ survival }) => survival?.adopted?.from ?? []).map(lockKey))
}

/** `ofEnded`: the former locks of adopters that have ended with the change of view. */
export function joinPairs(
  table: MasterTable,
  rebuilt: RebuiltResource,
  ofEnded: readonly LockId[],
): void {
  const { resource } = rebuilt
  pairByNames(table, rebuilt)
  pairByTokens([...resource.allCopies()])
  if (resource.orphans !== undefined) findLeftOrphans([...resource.copies()])
  for (const adopter of resource.allCopies()) {
    const former = table.copies.on(resource, adopter.survival?.adopted?.from)
    if (former !== undefined) adoptAgain(table, rebuilt, former, adopter)
    else if (adopter.survival !== undefined) noteSurvival(adopter, { adopted: undefined })
  }
  for (const id of ofEnded) {
    const former = table.copies.on(resource, id)
    if (former !== undefined) adoptAgain(table, rebuilt, former, undefined)
  }
}

/** A backup names the holder that its partner had at first. A third session may have inherited the partner since. */
function pairByNames({ copies }: MasterTable, { resource, locks }: RebuiltResource): void {
  const adopters = new Map<string, MasterCopy>()
  const backups: [MasterCopy, LockId][] = []
  for (const copy of resource.allCopies()) {
    const [from, named] = [copy.survival?.adopted?.from, locks.get(copy)?.partner]
    if (named !== undefined) backups.push([copy, named])
    else if (from !== undefined) adopters.set(lockKey(from), copy)
  }
  for (const [backup, named] of backups) {
    const partner = adopters.get(lockKey(named)) ?? copies.on(resource, named)
    if (partner !== undefined) pairUp(partner, backup)
  }
}

/**
 * Pairs the backups whose partners have other names by now. Only partners have the same token. A backup without a
 * token can spoil no value.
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

/** An orphan gets a new name when its node leaves. So a backup that is in use by now finds that orphan by its token. */
function findLeftOrphans(copies: readonly MasterCopy[]): void {
  const unpaired = copies.filter(
    (copy) => partnerOf(copy) === undefined && copy.token !== undefined,
  )
  const taken = unpaired.filter(({ session }) => session > firstTakenSession)
  const orphans = new Map(taken.map((copy) => [copy.token, copy]))
  for (const copy of unpaired) {
    const orphan = orphans.get(copy.token)
    if (orphan !== undefined && orphan !== copy) noteAdopted(copy, orphan)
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
  adoptions.askToLetGo(former)
  const lock = locks.get(former)
  if (lock === undefined) return
  lock.value = undefined
  lock.unlock &&= { invalidate: false }
}
