import { faultNames, storeFaultNames } from '../base/fault-names.ts'
import { EXEMPTIONS, type ExemptionName } from '../checkers/exemptions.ts'
import type { WorkCounts } from '../world/counts.ts'

type Floors = Partial<Record<keyof WorkCounts, number>>

/** A run with less work than this proves nothing and fails. The numbers are averages per seed. */
const floors: Floors = {
  grants: 100,
  shortTurns: 2,
  faults: 3,
  viewChanges: 2,
  simulatedMs: 6_000,
  failovers: 1,
  reclaimedLocks: 1,
}
/** When every world runs one script, only the script decides about faults. */
const floorsOfScript: Floors = { grants: 100, rounds: 1 }
/** Minimum averages per kind of call outcome, in runs of at least `ALL_KINDS_FROM` seeds. */
const floorsOfCalls: Floors = {
  rangeGrants: 10,
  childGrants: 10,
  ownerGrants: 10,
  adoptions: 1,
  victims: 1,
  conversionDeadlocks: 1,
  timeouts: 0.2,
  alternates: 0.2,
  subtrees: 0.5,
  reclaimedSpaces: 1,
  reclaimedPlaces: 1,
  reclaimedRanges: 0.3,
  reclaimedChildren: 0.3,
  reclaimedPersistent: 0.1,
  directedReclaims: 0.5,
  settledReadings: 10,
  registrations: 1,
  extendedFailovers: 0.3,
  adoptedEntries: 0.05,
}
/** In runs of at least this many seeds, each kind of fault must have happened. */
const ALL_KINDS_FROM = 200
/** Minimum averages for worlds with programs, in runs of at least `ALL_KINDS_FROM` seeds. */
const floorsOfPrograms: Floors = { forbiddenCalls: 0.1, repeatedTickets: 0.1, registrations: 1 }
/** In runs of at least this many seeds with programs, most worlds must have used links. */
const LINKS_FROM = 100

/** Returns one message for each count that is below its minimum. */
export function findCoverageGaps(
  counts: WorkCounts,
  seeds: number,
  {
    schedule,
    programs = false,
  }: { readonly schedule?: string | undefined; readonly programs?: boolean } = {},
): readonly string[] {
  if (schedule !== undefined) return belowFloors(counts, seeds, floorsOfScript)
  const idle = belowFloors(counts, seeds, floors)
  if (programs && seeds >= LINKS_FROM && 2 * counts.linkWorlds <= seeds)
    idle.push(`${counts.linkWorlds} of ${seeds} worlds used links; most must`)
  if (seeds < ALL_KINDS_FROM) return idle
  if (programs) return [...idle, ...belowFloors(counts, seeds, floorsOfPrograms)]
  const never = faultNames.filter((name) => (counts.faults[name] ?? 0) === 0)
  if (never.length > 0) idle.push(`faults that never happened: ${never.join(', ')}`)
  return [...idle, ...belowFloors(counts, seeds, floorsOfCalls)]
}

function belowFloors(counts: WorkCounts, seeds: number, lowest: Floors): string[] {
  const measured: Floors = { ...counts, faults: totalFaults(counts), exemptions: 0 }
  const idle: string[] = []
  for (const [name, floor] of Object.entries(lowest)) {
    const average = (measured[name as keyof WorkCounts] ?? 0) / seeds
    if (average < floor) idle.push(`${average.toFixed(2)} ${name} per seed; at least ${floor}`)
  }
  return idle
}

function totalFaults(counts: WorkCounts): number {
  return Object.values(counts.faults).reduce((sum, count) => sum + count, counts.rounds)
}

export function reportLines(
  counts: WorkCounts,
  seeds: number,
  {
    realMs,
    cpuMs,
    programs,
  }: { readonly realMs: number; readonly cpuMs: number; readonly programs: boolean },
): readonly string[] {
  const perSecond = (1_000 * seeds) / realMs
  const kinds = [...faultNames, ...storeFaultNames].map(
    (name) => `${name} ${counts.faults[name] ?? 0}`,
  )
  // Only the swarm's own clients count their calls by kind.
  const kindsOfCalls = [
    `            ${counts.rangeGrants} of ranges, ${counts.childGrants} below others, ${counts.ownerGrants} of owners, ${counts.adoptions} adoptions of ${counts.orphans} orphans`,
    `calls       ${counts.refusals} refused, ${counts.victims} deadlock victims, ${counts.conversionDeadlocks} lost at once, ${counts.timeouts} timed out, ${counts.alternates} alternates, ${counts.demotions} demotions, ${counts.subtrees} subtrees`,
  ]
  const ofPrograms = [
    `links       ${counts.links} opened, ${counts.lostRoutes} lost routes; ${counts.linkWorlds} of ${seeds} worlds locked through one`,
    `rights      ${counts.accessChanges} changes, ${counts.forbiddenCalls} calls forbidden`,
    `semaphores  ${counts.semaphoreEntries} entries, in ${counts.semaphoreWorlds} worlds`,
    `tickets     ${counts.redemptions} redeemed, ${counts.repeatedTickets} tried again`,
    `replicas    ${counts.lazyStarts} lazy starts, ${counts.threadEnds} ends of a node's thread, ${counts.replicaExits} exits`,
  ]
  return [
    `${seeds} seeds in ${(realMs / 1_000).toFixed(1)} s: ${perSecond.toFixed(1)} seeds per second, ${(cpuMs / seeds).toFixed(0)} ms of processor each`,
    `simulated   ${(counts.simulatedMs / 3_600_000).toFixed(2)} hours, ${Math.round(counts.simulatedMs / realMs)} times real time`,
    `events      ${counts.events}; ${counts.shortTurns} short turns of nodes`,
    `grants      ${counts.grants} checked; ${counts.lostLocks} locks lost with their sessions`,
    ...(programs ? ofPrograms : kindsOfCalls),
    `failovers   ${counts.failovers} with ${counts.reclaimedLocks} locks, ${counts.reclaimedPlaces} places and ${counts.reclaimedSpaces} lockspaces; ${counts.lies} lies`,
    `            ${counts.reclaimedRanges} of ranges, ${counts.reclaimedChildren} below others, ${counts.reclaimedPersistent} persistent, ${counts.reclaimedAdopted} adopted`,
    `            ${counts.directedReclaims} sent on by a directory${programs ? '' : `; ${counts.blockedFailovers} failovers of blocked programs`}`,
    `timeouts    ${counts.registrations} registrations, ${counts.extendedFailovers} failovers with an extension, ${counts.faults['change-timeout'] ?? 0} changes`,
    `            ${counts.adoptedEntries} pending entries sent to new members, ${counts.expiredEntries} expired`,
    `views       ${counts.viewChanges} view changes, ${counts.recoveries} recoveries, ${counts.starts} starts`,
    `faults      ${totalFaults(counts)}: ${kinds.join(', ')}, rounds of scripts ${counts.rounds}`,
    ...exemptionLines(counts),
  ]
}

/** Two in each line, which then fits 80 columns. */
function exemptionLines({ exemptions }: WorkCounts): readonly string[] {
  const names = Object.keys(EXEMPTIONS) as ExemptionName[]
  const uses = names.map((name) => `${name} ${exemptions[name] ?? 0}`.padEnd(34))
  return Array.from({ length: Math.ceil(uses.length / 2) }, (_, line) => {
    const title = line === 0 ? 'exemptions' : ''
    return (title.padEnd(12) + uses.slice(2 * line, 2 * line + 2).join('')).trimEnd()
  })
}
