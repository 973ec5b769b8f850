/** Helpers for parent and child locks: traversal, release order, and which locks survive as orphans. */

import { chain } from '@holdfast/primitives/internal'
import { flag, has } from '../model/flags.ts'
import type { Job } from '../services/long-work.ts'
import type { HeldLock } from './lock.ts'

/** The lock and all locks below it. Each comes after its parent. */
export function atOrBelow(lock: HeldLock): readonly HeldLock[] {
  const found = [lock]
  // The array grows during this loop.
  for (const { below } of found) for (const child of below ?? []) found.push(child)
  return found
}

/** False for a lock whose request has failed, and that only waits for the answer to a cancel. */
export function isGrantedOrPending({ granted, pending }: HeldLock): boolean {
  return granted !== undefined || pending !== undefined
}

/**
 * The order in which locks can be freed: children before parents. On one resource, locks with pending calls go
 * first, so that a pass does not grant what is about to be freed. The oldest lock follows, because the younger
 * ones may wait for its value. Give the locks oldest first.
 *
 * With `fromQueueEnd` the requests go first, from the newest. Otherwise, if the resource becomes free meanwhile, each
 * one is granted just before its unlock arrives.
 */
export function* deepestFirstInSteps(
  locks: Iterable<HeldLock>,
  fromQueueEnd = false,
): Job<Iterable<HeldLock>> {
  const byRank: HeldLock[][] = []
  let count = 0
  for (const lock of locks) {
    const depth = lock.key === lock.tree.key ? 0 : lock.key.length
    const turn = fromQueueEnd && lock.granted === undefined ? 2 : 1
    const rank = 3 * depth + (lock.pending === undefined ? 0 : turn)
    byRank[rank] ??= []
    byRank[rank].push(lock)
    count += 1
    if (count % locksPerStep === 0) yield
  }
  const lists = byRank.map((list, rank) => (rank % 3 === 2 ? list.reverse() : list))
  return chain(...Object.values(lists).reverse())
}

const locksPerStep = 16

/** The same without pauses, for a few locks. */
export function deepestFirst(locks: readonly HeldLock[]): Iterable<HeldLock> {
  const job = deepestFirstInSteps(locks.toSorted((a, b) => a.number - b.number))
  for (;;) {
    const step = job.next()
    if (step.done === true) return step.value
  }
}

/** The locks that stay when their session ends: granted persistent locks, and all their parents. */
export function stayingAsOrphans(locks: Iterable<HeldLock>): ReadonlySet<HeldLock> {
  const staying = new Set<HeldLock>()
  for (const lock of locks) {
    const { traits, granted, unlock } = lock
    if (!has(traits, flag.persistent) || granted === undefined || unlock !== undefined) continue
    for (let at: HeldLock | undefined = lock; at !== undefined; at = at.parent) staying.add(at)
  }
  return staying
}

/**
 * The master may have given an orphan to this persistent lock already, so the end of its session must leave an orphan again.
 * The lock keeps no parent alive, because the master may also have found no orphan.
 */
export function isAdoptingPersistently({ pending, traits, unlock }: HeldLock): boolean {
  if (pending === undefined || unlock !== undefined) return false
  return has(pending.flags, flag.adopt) && has(traits, flag.persistent)
}
