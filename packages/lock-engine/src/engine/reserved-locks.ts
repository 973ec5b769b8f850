/** Implements `LockEngine.reserved`. */
import type { Instant } from '@holdfast/primitives'
import { defined } from '@holdfast/primitives/internal'
import type { HeldLock } from '../holder/lock.ts'
import { placeholderOf } from '../master/placeholders.ts'
import { Reserved } from '../master/reserved.ts'
import { type MasterCopy, Tree } from '../master/resource.ts'
import { flag, has } from '../model/flags.ts'
import { priorityDefault } from '../model/limits.ts'
import { reservedSession } from '../model/lock-id.ts'
import { type LockMode, rankOf } from '../model/lock-mode.ts'
import { isMarker, type LockBacking } from '../model/reservation.ts'
import { keyOfPath, nameOf, type ResourceKey, rootOf, spaceOf } from '../model/resource-key.ts'
import {
  lockName,
  parseClaim,
  type ReservedClaim,
  textOfRange,
} from '../protocol/reserved-claim.ts'
import type { ReclaimTables } from '../reclaim/tables.ts'
import type { Job } from '../services/long-work.ts'
import type { LockEngine } from './lock-engine.ts'
import { replaceOldOrphans } from './old-orphans.ts'

interface ReservedTables extends ReclaimTables {
  now: Instant
  readonly queries: { onReservationEnded(): void }
  handleOwnMessages(): void
}

/** Making a placeholder takes as long as so many visits of a query. */
const MAKING: readonly undefined[] = Array.from({ length: 8 })

export class ReservedLocks {
  readonly #tables: ReservedTables

  constructor(tables: ReservedTables) {
    this.#tables = tables
  }

  get unwanted(): ReadonlySet<string> {
    return this.#tables.masters.placeholders.unwanted
  }

  claimOf(session: number, number: number, space: string): string | undefined {
    const { compact, holders } = this.#tables
    compact.expandOne(session, number)
    const lock = holders.registry.lockOf(session, number)
    if (lock?.granted === undefined || lock.isReclaiming || lock.unlock !== undefined)
      return undefined
    const claim = claimOf(lock, lock.granted)
    return claim.space === space && lock.key === lock.tree.key ? JSON.stringify(claim) : undefined
  }

  isPersistent(session: number, lock: number): boolean {
    return has(this.#tables.holders.registry.lockOf(session, lock)?.traits ?? 0, flag.persistent)
  }

  isBacked(session: number, number: number): boolean {
    const { masters, holders } = this.#tables
    const { byName } = masters.placeholders.backings
    if (byName.size === 0) return false
    if (holders.registry.lockOf(session, number)?.inherits !== undefined) return true
    return byName.has(this.#nameOf(session, number) ?? '')
  }

  backingOf(session: number, number: number): LockBacking | undefined {
    const { compact, holders } = this.#tables
    const name = this.#nameOf(session, number)
    if (name === undefined) return undefined
    compact.expandOne(session, number)
    const lock = holders.registry.lockOf(session, number)
    if (lock?.granted === undefined || lock.unlock !== undefined) return { name }
    const text = backingClaimOf(lock, lock.granted, name)
    const { inherits, parent } = lock
    return { name, claim: text, inherits, stays: stays(lock), parent: parent?.sessionLock }
  }

  *lasting(): ReturnType<LockEngine['reserved']['lasting']> {
    const { holders, view } = this.#tables
    for (const held of holders.registry.locks.each()) {
      const { session, sessionLock: lock, granted, unlock, survival } = held
      if (granted === undefined || unlock || isMarker(held.key, held.range)) continue
      if (survival?.orphan !== undefined) {
        const name = lockName(view, { holder: view.self, session, route: undefined }, lock)
        yield { session, lock, orphan: backingClaimOf(held, granted, name) }
      } else if (has(held.traits, flag.persistent)) yield { session, lock }
    }
  }

  #nameOf(session: number, lock: number): string | undefined {
    const { holders, view } = this.#tables
    const entry = holders.registry.sessions.get(session)
    if (entry === undefined || entry.phase === 'replaced') return undefined
    return lockName(
      view,
      { holder: view.self, session, route: holders.registry.routes.get(session)?.route },
      lock,
    )
  }

  backing(name: string): readonly { readonly id: string; readonly text: string }[] {
    return this.#tables.masters.placeholders.backings.byName.get(name)?.reservations ?? []
  }

  spaceOf(id: string): string | undefined {
    const reserved = this.#tables.masters.placeholders.byId.get(id)
    return reserved && spaceOf(reserved.key)
  }

  add(id: string, text: string, now: Instant): void {
    const { masters, holders } = this.#tables
    const claim = masters.placeholders.byId.has(id) ? undefined : parseClaim(text)
    if (claim === undefined) return
    this.#tables.now = now
    const [key, lock, since] = [keyOfPath(claim), holders.registry.nextNumber(), Math.floor(now)]
    masters.placeholders.add(new Reserved({ id, key, text, lock, since }), claim.backs)
    this.#place(key)
  }

  remove(id: string, isAbandoned: boolean, now: Instant): void {
    const { masters, queries } = this.#tables
    const reserved = masters.placeholders.byId.get(id)
    if (reserved === undefined) return
    this.#tables.now = now
    const resource = masters.placeholders.remove(reserved, isAbandoned)
    if (resource !== undefined) masters.noteIdle(resource)
    queries.onReservationEnded()
    this.#tables.handleOwnMessages()
  }

  get expectsOldOrphans(): boolean {
    const { leftBehind, orphans, recentOrphans } = this.#tables.holders.registry
    const ending = leftBehind.values().reduce((sum, count) => sum + count, -orphans.size)
    return recentOrphans.size + ending > this.#tables.limits.backlogFrom
  }

  replaceOldOrphans(isChanging: (session: number, lock: number) => boolean, now: Instant): boolean {
    this.#tables.now = now
    return replaceOldOrphans(this.#tables, isChanging)
  }

  /** Masters the names of persistent locks that recovery has left without a master, unless they are a backlog. */
  *open(): Job {
    const { masters, directory, view } = this.#tables
    if (masters.placeholders.isBacklog) return
    for (const backed of masters.placeholders.backings.keys) {
      const key = rootOf(backed)
      const counter = masters.trees.get(key) ? undefined : directory.counterOfNew(key)
      if (counter !== undefined)
        directory.index(key, { master: view.self, takenOver: masters.trees.appoint(key, counter) })
      yield this.#place(backed)
    }
  }

  #place(key: ResourceKey): void {
    const { masters, compact } = this.#tables
    compact.expandKey(rootOf(key))
    const tree = masters.trees.treeOf(key)
    if (tree?.state !== 'open') return
    const resource = masters.trees.resourceIn(tree, key)
    masters.placeholders.place(resource)
    masters.noteIdle(resource)
  }

  /** True if this node answers for the reservation in a query: as its master, or else as its directory node. */
  isListedHere(reserved: Reserved): boolean {
    const { masters, directory } = this.#tables
    const { key, backing } = reserved
    if (backing && placeholderOf(reserved)) return true
    // A resource in use has the lock or its placeholder. Else one reservation stands for the orphan.
    if (backing && masters.trees.get(key)?.isEmpty === false) return false
    if (backing && masters.placeholders.firstWantedOf(backing) !== reserved) return false
    const tree = masters.trees.treeOf(key)
    return tree ? tree.state !== 'closed' : directory.counterOfNew(rootOf(key)) !== undefined
  }

  /** True if this node answers for the reservation, and it is on no resource. */
  lacksPlaceholder(reserved: Reserved): boolean {
    return placeholderOf(reserved) === undefined && this.isListedHere(reserved)
  }

  /** The orphans that only a reservation stands for, and for which this node answers. Reads all backings. */
  countOrphans(): number {
    let count = 0
    for (const { reservations } of this.#tables.masters.placeholders.backings.byName.values())
      for (const one of reservations) if (this.isListedHere(one)) count += 1
    return count
  }

  /** For reports: a placeholder outside the tables for each reservation that needs one. `undefined` is a step without one. */
  *unplaced(key?: ResourceKey): Generator<MasterCopy | undefined, void> {
    const all = key === undefined ? this.#tables.masters.placeholders.byId.values() : this.#on(key)
    for (const one of all) yield* this.#unplacedCopyOf(one)
  }

  *unplacedBelow(key: ResourceKey): Generator<MasterCopy | undefined, void> {
    const { byId, backings } = this.#tables.masters.placeholders
    for (const one of backings.hasBelow(rootOf(key)) ? byId.values() : [])
      yield* one.key !== key && one.key.startsWith(key) ? this.#unplacedCopyOf(one) : [undefined]
  }

  #unplacedCopyOf(reserved: Reserved): readonly (MasterCopy | undefined)[] {
    if (!this.lacksPlaceholder(reserved)) return [undefined]
    const fields = { key: reserved.key, takenOver: 0, counter: 0, entryAt: undefined }
    return [reserved.placeOn(new Tree(fields, { last: 0 }).root, this.#tables.view.self), ...MAKING]
  }

  /** True for a result of `unplaced` whose reservation has not ended since. */
  isUnplaced({ resource, session, lock }: MasterCopy): boolean {
    return session === reservedSession && this.#on(resource.key).some((one) => one.lock === lock)
  }

  /** The reservations of a resource that may lack a placeholder. */
  *#on(key: ResourceKey): Generator<Reserved, void> {
    const { placeholders, trees } = this.#tables.masters
    yield* placeholders.on(key)
    if (trees.get(key)?.isEmpty !== false) yield* placeholders.backings.reservationsOn(key)
  }
}

function stays({ granted, unlock, traits, below = new Set() }: HeldLock): boolean {
  if (granted === undefined || unlock !== undefined) return false
  for (const child of below) if (stays(child)) return true
  return has(traits, flag.persistent)
}

/** Without the value, because the holder may write a newer one at any time. */
function backingClaimOf(lock: HeldLock, mode: LockMode, backs: string): string {
  const { value: _, ...claim } = claimOf(lock, mode)
  return JSON.stringify({ ...claim, backs })
}

function claimOf(lock: HeldLock, mode: LockMode): ReservedClaim {
  const { key, range, owner, label, priority } = lock
  const { block, sequence, valid } = lock.value
  const excludesWriters = rankOf(mode) > rankOf('CR') && (range ?? owner) === undefined
  // A lock that does not use the value block still knows when nobody has written it.
  const bytes = sequence === 0 ? [] : block?.sequence === sequence && block.bytes
  return defined<ReservedClaim>({
    ...nameOf(key),
    mode,
    range: textOfRange(range),
    owner,
    label,
    priority: priority === priorityDefault ? undefined : priority,
    value: excludesWriters && valid && bytes ? String.fromCharCode(...bytes) : undefined,
  })
}
