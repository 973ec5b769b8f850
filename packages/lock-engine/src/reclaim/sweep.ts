/**
 * When a session's attachment to a node (route) ends, the master frees the locks that were not reclaimed, as
 * if the session had ended. Persistent locks become orphans.
 *
 * Invariant: only master copies of locks that still belong to that route are freed. The sweep yields between
 * locks, so it rechecks `copy.route` each time. Otherwise it could free a PW or EX lock that recovery already
 * freed during a pause, and invalidate the value block of the next holder.
 */

import { chain } from '@holdfast/primitives/internal'
import { pass } from '../master/granting.ts'
import type { MasterCopy } from '../master/resource.ts'
import type { KnownRoute } from '../master/routes.ts'
import { noteSurvival } from '../master/survival.ts'
import { flag, has } from '../model/flags.ts'
import { canWriteValue } from '../model/lock-mode.ts'
import { invalidated } from '../model/value-block.ts'
import type { Job } from '../services/long-work.ts'
import type { ReclaimTables } from './tables.ts'

export function sweep(tables: ReclaimTables, route: KnownRoute<MasterCopy>): void {
  const group = tables.compact.masterCopies.groups.get(route)
  if (group !== undefined) tables.compact.freeGroup(group)
  tables.begin(sweepCopies(tables, route))
}

function* sweepCopies(tables: ReclaimTables, route: KnownRoute<MasterCopy>): Job {
  // By the length of their keys, so that parents come first.
  const lists: MasterCopy[][] = []
  const staying = new Set<MasterCopy>()
  // Requests go first, so that no pass grants what is about to be freed.
  for (const lock of route.copies.scan()) {
    const copy = route.copies.get(lock)
    if (copy === undefined) continue
    const { length } = copy.resource.key
    lists[length] ??= []
    lists[length].push(copy)
    if (copy.route === route && copy.granted === undefined) free(tables, copy)
    else if (has(copy.traits, flag.persistent)) {
      for (
        let one: MasterCopy | undefined = copy;
        one !== undefined;
        one = route.copies.get(one.parent ?? -1)
      )
        staying.add(one)
    }
    yield
  }
  const stays = (copy: MasterCopy): boolean =>
    copy.route === route && staying.has(copy) && copy.placed && copy.resource.tree.state === 'open'
  yield* tables.takeover.orphans.hold(chain(...Object.values(lists)), stays)
  for (const list of Object.values(lists).reverse()) yield* freeAll(tables, route, list)
}

function* freeAll(tables: ReclaimTables, route: KnownRoute<MasterCopy>, copies: MasterCopy[]): Job {
  for (let copy = copies.pop(); copy !== undefined; copy = copies.pop()) {
    if (copy.route === route) free(tables, copy)
    yield
  }
}

function free(tables: ReclaimTables, copy: MasterCopy): void {
  const { masters } = tables
  const { resource, granted, range } = copy
  resource.end(copy)
  masters.copies.delete(copy)
  masters.adoptions.onTook(copy)
  noteSurvival(copy, { retained: false })
  if (resource.tree.state !== 'open') return
  if (canWriteValue(granted)) resource.value = invalidated(resource.value)
  pass(tables, resource, [granted === undefined ? 'nothing' : range])
  masters.noteIdle(resource)
}
