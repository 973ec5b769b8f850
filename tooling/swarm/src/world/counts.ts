import type { FaultName } from '../base/fault-names.ts'
import type { WorldNode } from '../base/world-node.ts'
import type { Checker } from '../checkers/checker.ts'
import { isFromSearch } from '../checkers/deadlocks.ts'
import type { ExemptionCounts } from '../checkers/exemptions.ts'

const numbers = [
  'events',
  'simulatedMs',
  'grants',
  'shortTurns',
  'rangeGrants',
  'childGrants',
  'ownerGrants',
  'adoptions',
  'orphans',
  'victims',
  'conversionDeadlocks',
  'timeouts',
  'alternates',
  'demotions',
  'subtrees',
  'lostLocks',
  'refusals',
  'viewChanges',
  'evictions',
  'recoveries',
  'starts',
  'sessions',
  'spaces',
  'rounds',
  'failovers',
  'blockedFailovers',
  'links',
  'linkWorlds',
  'lostRoutes',
  'accessChanges',
  'forbiddenCalls',
  'semaphoreEntries',
  'semaphoreWorlds',
  'lazyStarts',
  'threadEnds',
  'replicaExits',
  'redemptions',
  'repeatedTickets',
  'reclaimedSpaces',
  'reclaimedLocks',
  'reclaimedPlaces',
  'reclaimedRanges',
  'reclaimedChildren',
  'reclaimedPersistent',
  'reclaimedAdopted',
  'directedReclaims',
  'settledReadings',
  'lies',
  'registrations',
  'extendedFailovers',
  'adoptedEntries',
  'expiredEntries',
] as const

/** The work that a world did. A run with too little work proves nothing. */
export type WorkCounts = Record<(typeof numbers)[number], number> & {
  faults: Partial<Record<FaultName, number>>
  exemptions: ExemptionCounts
}

export function createCounts(): WorkCounts {
  const zeros = numbers.map((name) => [name, 0] as const)
  return {
    ...(Object.fromEntries(zeros) as Record<(typeof numbers)[number], number>),
    faults: {},
    exemptions: {},
  }
}

export function addCounts(sum: WorkCounts, more: WorkCounts): void {
  for (const name of numbers) sum[name] += more[name]
  addByName(sum.faults, more.faults)
  addByName(sum.exemptions, more.exemptions)
}

function addByName(sum: Record<string, number>, more: Record<string, number>): void {
  for (const [name, count] of Object.entries(more)) sum[name] = (sum[name] ?? 0) + count
}

/** Returns a function to call after each turn of a node. */
export function countShortTurns(counts: WorkCounts): (node: WorldNode) => void {
  const counted = new WeakMap<object, number>()
  return ({ machine }) => {
    if (machine === undefined) return
    counts.shortTurns += machine.shortTurns - (counted.get(machine) ?? 0)
    counted.set(machine, machine.shortTurns)
  }
}

/** Counts what the clients do. */
export function createCounter(counts: WorkCounts): Checker {
  return {
    name: 'counter',
    onGrant({ belief, adopted }) {
      counts.grants += 1
      if (belief.range !== undefined) counts.rangeGrants += 1
      if (belief.resource.split('/').length > 2) counts.childGrants += 1
      if (belief.owner !== undefined) counts.ownerGrants += 1
      if (adopted) counts.adoptions += 1
    },
    onLoss() {
      counts.lostLocks += 1
    },
    onOrphan() {
      counts.orphans += 1
    },
    onCompleted({ outcome, alternate, demoted, also, reason }) {
      if (outcome === 'deadlock') {
        if (isFromSearch(reason)) counts.victims += 1
        else counts.conversionDeadlocks += 1
      }
      if (outcome === 'timed-out') counts.timeouts += 1
      if (alternate === true) counts.alternates += 1
      if (demoted === true) counts.demotions += 1
      if (also !== undefined && also.length > 0) counts.subtrees += 1
    },
    onSettled() {
      counts.settledReadings += 1
    },
    onRefused() {
      counts.refusals += 1
    },
  }
}
