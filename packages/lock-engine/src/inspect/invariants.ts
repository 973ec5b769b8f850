import { invariant } from '@holdfast/primitives/internal'
import type { HolderTable } from '../holder/holder-table.ts'
import { haveSameOwner } from '../master/claims.ts'
import { grantableMode } from '../master/grant-rules.ts'
import type { MasterTable } from '../master/master-table.ts'
import type { MasterCopy, Resource } from '../master/resource.ts'
import { isOrphan, isPlaceholder, isRetained } from '../master/survival.ts'
import { isSameLock } from '../model/lock-id.ts'
import { isCompatible, lockModes } from '../model/lock-mode.ts'
import { overlaps } from '../model/range.ts'
import { keyAbove, type ResourceKey } from '../model/resource-key.ts'

/** Checks all tables. Too slow for a running node: it is for tests and the simulator. */
export function checkTables(masters: MasterTable, holders: HolderTable): void {
  let copies = 0
  for (const resource of masters.trees.resources) {
    checkQueues(resource)
    if (resource.tree.state === 'open') checkGrants(resource, masters)
    copies +=
      [...resource.copies()].filter((copy) => !isRetained(copy) && !isPlaceholder(copy)).length +
      (resource.unlocking?.size ?? 0)
  }
  invariant(copies === masters.copies.size, 'every master copy is found by its holder')
  checkBelow(masters)
  for (const lock of holders.locks) {
    invariant(lock.tree.locks.has(lock), 'every lock is found by its resource')
  }
  for (const { locks, tally } of holders.registry.sessions.values()) {
    const waiting = [...locks.values()].filter(({ granted }) => granted === undefined)
    invariant(waiting.length === (tally?.waiting ?? 0), 'a session counts its waiting requests')
  }
}

function checkBelow(masters: MasterTable): void {
  const resources = new Map<ResourceKey, number>()
  for (const { key } of masters.trees.resources) {
    const above = keyAbove(key)
    if (above !== undefined) resources.set(above, (resources.get(above) ?? 0) + 1)
  }
  for (const resource of masters.trees.resources) {
    const isRight = masters.trees.countBelow(resource.key) === (resources.get(resource.key) ?? 0)
    invariant(isRight, 'the count of resources below each is right')
  }
}

function checkQueues(resource: Resource): void {
  for (const copy of [...resource.granted, ...resource.parts]) {
    invariant(
      copy.granted !== undefined && copy.wanted === undefined,
      'a granted lock has a mode and no call',
    )
  }
  for (const copy of resource.converting) {
    invariant(copy.granted !== undefined && copy.wanted !== undefined, 'a converting lock has both')
  }
  for (const copy of resource.waiting) {
    invariant(copy.granted === undefined && copy.wanted !== undefined, 'a waiting lock has no mode')
  }
  const counted = lockModes.every((mode) => {
    const granted = [...resource.copies()].filter((copy) => copy.granted === mode)
    return granted.length === resource.held.count(mode)
  })
  invariant(counted, 'the counts of granted modes are right')
}

/** Checks G1, and that nothing stays queued that the rules would grant. */
function checkGrants(resource: Resource, { passes }: MasterTable): void {
  const holders = [...resource.copies()].filter(
    (copy) => copy.granted !== undefined && !isPlaceholder(copy),
  )
  const locks = numberLocks(holders)
  holders.forEach((copy, index) => {
    for (let next = index + 1; next < holders.length; next += 1) {
      const other = holders[next]
      if (other === undefined || locks[index] === locks[next]) continue

      checkPair(copy, other)
    }
  })
  if (passes.has(resource)) return
  for (const queue of [resource.converting, resource.waiting]) {
    for (const copy of queue) {
      const isStuck = grantableMode(resource, copy, 'queued') !== undefined
      invariant(!isStuck, 'nothing stays queued that the rules would grant')
    }
  }
}

/**
 * Numbers the copies by logical lock. An adopter and its former lock count as one until the former holder
 * releases it.
 */
function numberLocks(all: readonly MasterCopy[]): readonly number[] {
  let numbers = all.map((_, at) => at)
  for (const [at, copy] of all.entries()) {
    const from = copy.survival?.adopted?.from
    const former = from && all.find((other) => isSameLock(other, from) && !isOrphan(other))
    if (former === undefined) continue
    const [own, other] = [numbers[at] ?? at, numbers[all.indexOf(former)]]
    numbers = numbers.map((number) => (number === other ? own : number))
  }
  return numbers
}

function checkPair(a: MasterCopy, b: MasterCopy): void {
  if (a.granted === undefined || b.granted === undefined || haveSameOwner(a, b)) return
  const fits = isCompatible(a.granted, b.granted) || !overlaps(a.range, b.range)
  invariant(fits, `${a.granted} and ${b.granted} are never granted together`)
}
