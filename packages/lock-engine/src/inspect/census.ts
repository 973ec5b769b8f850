/** Counts a node's locks for its metrics. Runs as a background job, so that lock calls pay nothing for it. */
import type { Instant } from '@holdfast/primitives'
import type { CompactLocks } from '../compact/compact-locks.ts'
import { LockWalk } from '../master/lock-walk.ts'
import type { MasterCopy } from '../master/resource.ts'
import { modeOf } from '../model/compact-lock.ts'
import type { LockMode } from '../model/lock-mode.ts'
import { isStandby } from '../model/recipe-labels.ts'
import { spaceOf } from '../model/resource-key.ts'
import type { ListedReservations } from '../queries/mastered-locks.ts'
import { forEachInSteps, type Job } from '../services/long-work.ts'
import type { LockTables } from '../takeover/lock-tables.ts'

/** The locks on the resources that one node masters. Locks that come or go during the count may be missing. */
export interface Census {
  readonly held: Record<LockMode, number>
  /** Requests and conversions that wait. */
  waiters: number
  /** When the oldest of them was queued, standbys aside; infinite when there is none. */
  waitingSince: Instant
  /** Resources that this node masters, idle names included. */
  mastered: number
  /** Trees of other masters that the sessions of this node use. */
  remote: number
  /** The counts of each lockspace. Those beyond the first 10,000 are counted together, under `undefined`. */
  readonly spaces: Map<string | undefined, SpaceCensus>
}

/** The granted locks and the waiting calls of one lockspace. */
export interface SpaceCensus extends Pick<Census, 'waiters' | 'waitingSince'> {
  held: number
}

const spacesMax = 10_000

interface CountedTables extends LockTables {
  readonly compact: CompactLocks
  readonly reserved: ListedReservations
}

export function* takeCensus(tables: CountedTables): Job<Census> {
  const { masters, holders, compact } = tables
  const held = { NL: 0, CR: 0, CW: 0, PR: 0, PW: 0, EX: 0 }
  const census: Census = {
    held,
    waiters: 0,
    waitingSince: Number.POSITIVE_INFINITY,
    mastered: 0,
    remote: compact.processCopies.size,
    spaces: new Map(),
  }
  const walk = new LockWalk()
  for (const resource of masters.trees.resources) {
    census.mastered += 1
    yield* forEachInSteps(walk.over(resource, masters.trees.newestSerial), (copy) => {
      if (copy?.placed) count(census, copy)
    })
    yield
  }
  for (const one of masters.placeholders.byId.values()) {
    if (tables.reserved.lacksPlaceholder(one)) {
      held[one.claim.mode] += 1
      countsOf(census, spaceOf(one.key)).held += 1
    }
    yield
  }
  for (const name of compact.reader.names) {
    census.mastered += 1
    if (compact.reader.isGranted(name)) {
      held[modeOf(name)] += 1
      countsOf(census, name.common.space).held += 1
    }
    yield
  }
  for (const { key } of holders.registry.trees.values()) {
    if (masters.trees.get(key) === undefined) census.remote += 1
    yield
  }
  return census
}

function count(census: Census, copy: MasterCopy): void {
  const space = spaceOf(copy.resource.key)
  // The lockspace with the empty name belongs to the cluster.
  const counts = space === '' ? noCounts() : countsOf(census, space)
  if (copy.granted !== undefined) {
    census.held[copy.granted] += 1
    counts.held += 1
  }
  if (copy.wanted === undefined) return
  for (const each of [census, counts]) {
    each.waiters += 1
    if (!isStandby(copy)) each.waitingSince = Math.min(each.waitingSince, copy.since)
  }
}

function countsOf({ spaces }: Census, space: string): SpaceCensus {
  const key = spaces.size < spacesMax || spaces.has(space) ? space : undefined
  const counts = spaces.get(key) ?? noCounts()
  spaces.set(key, counts)
  return counts
}

function noCounts(): SpaceCensus {
  return { held: 0, waiters: 0, waitingSince: Number.POSITIVE_INFINITY }
}
