/** Implements `LockEngine.reserved`. */
import type { Instant } from '@holdfast/primitives'
import { defined } from '@holdfast/primitives/internal'
import type { HeldLock } from '../holder/lock.ts'
import { priorityDefault } from '../model/limits.ts'
import { type LockMode, rankOf } from '../model/lock-mode.ts'
import { keyOf, nameOf, type ResourceKey } from '../model/resource-key.ts'
import { parseClaim, type ReservedClaim } from '../protocol/reserved-claim.ts'
import type { ReclaimTables } from '../reclaim/tables.ts'
import type { Job } from '../services/long-work.ts'

interface ReservedTables extends ReclaimTables {
  now: Instant
  readonly queries: { onReservationEnded(): void }
  handleOwnMessages(): void
}

export class ReservedLocks {
  readonly #tables: ReservedTables

  constructor(tables: ReservedTables) {
    this.#tables = tables
  }

  get unwanted(): ReadonlySet<string> {
    return this.#tables.masters.placeholders.unwanted
  }

  claimOf(session: number, number: number, space: string): string | undefined {
    const { lone, holders } = this.#tables
    lone.unfoldOne(session, number)
    const lock = holders.registry.lockOf(session, number)
    if (lock?.granted === undefined || lock.isReclaiming || lock.unlock !== undefined)
      return undefined
    const claim = claimOf(lock, lock.granted)
    return claim.space === space && lock.key === lock.tree.key ? JSON.stringify(claim) : undefined
  }

  spaceOf(id: string): string | undefined {
    return this.#tables.masters.placeholders.byId.get(id)?.claim.space
  }

  add(id: string, text: string, now: Instant): void {
    const { masters, holders } = this.#tables
    const claim = masters.placeholders.byId.has(id) ? undefined : parseClaim(text)
    if (claim === undefined) return
    this.#tables.now = now
    const key = keyOf(claim)
    masters.placeholders.add({ id, key, claim, lock: holders.registry.nextNumber() })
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

  /** Masters the reserved names that recovery has left without a master, so that operators see them. */
  *open(): Job {
    const { masters, directory, view } = this.#tables
    for (const { key } of masters.placeholders.byId.values()) {
      const counter = masters.trees.get(key) ? undefined : directory.counterOfNew(key)
      if (counter !== undefined)
        directory.index(key, { master: view.self, takenOver: masters.trees.appoint(key, counter) })
      yield this.#place(key)
    }
  }

  #place(key: ResourceKey): void {
    const { masters, lone } = this.#tables
    lone.unfoldKey(key)
    const tree = masters.trees.treeOf(key)
    if (tree?.state === 'open') masters.placeholders.place(masters.trees.resourceIn(tree, key))
  }
}

function claimOf(lock: HeldLock, mode: LockMode): ReservedClaim {
  const { key, range, owner, label, priority } = lock
  const { block, sequence, valid } = lock.value
  const excludesWriters = rankOf(mode) > rankOf('CR') && (range ?? owner) === undefined
  const isCurrent = excludesWriters && valid && block?.sequence === sequence
  return defined<ReservedClaim>({
    ...nameOf(key),
    mode,
    range: range && `${range.start}-${range.end}`,
    owner,
    label,
    priority: priority === priorityDefault ? undefined : priority,
    value: isCurrent ? String.fromCharCode(...block.bytes) : undefined,
  })
}
