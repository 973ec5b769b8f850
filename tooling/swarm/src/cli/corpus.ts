/** The fixed worlds of the gate: each script, and each world that has once failed. */
import { createRandom } from '@holdfast/primitives'
import { KNOWN_FAILURES } from '../checkers/known-failures.ts'
import { sharedScripts } from '../programs/with-programs.ts'
import { readSavedWorlds, specOf } from '../run/saved-worlds.ts'
import { argumentsOf, type WorldSpec } from '../run/world-spec.ts'
import { forPrograms } from '../schedules/programs/for-programs.ts'
import { byNameOnly, schedules } from '../schedules/schedules.ts'
import type { Tally } from './tally.ts'

/**
 * These draw two to four clients, and so take half the usual time. With one seed, all scripts would have the same
 * timing and the same workload.
 */
const SEEDS = {
  virtual: [42, 54, 72, 98, 116, 134, 146, 152],
  programs: [4, 7, 18, 36, 38, 47, 50, 78],
}
/** Too few random worlds have these for an average. Each must happen in the corpus. */
const RARE_COUNTS = [
  'demotions',
  'blockedFailovers',
  'reclaimedAdopted',
  'expiredEntries',
  'forbiddenCalls',
  'repeatedTickets',
  'lies',
] as const

export function corpus(): readonly WorldSpec[] {
  const virtual = [...byNameOnly, ...schedules].map(({ name }) => name)
  const withPrograms = new Set([...forPrograms.map(({ name }) => name), ...sharedScripts])
  return [
    ...virtual.map((schedule) => ({ seed: seedOf(schedule, 'virtual'), schedule })),
    ...[...withPrograms].map((schedule) => ({
      seed: seedOf(schedule, 'programs'),
      schedule,
      programs: true,
    })),
    ...readSavedWorlds().map(specOf),
  ]
}

function seedOf(schedule: string, clients: keyof typeof SEEDS): number {
  return createRandom(schedule).pick(SEEDS[clients])
}

/** What makes a run of the corpus worthless, although no world has failed. */
export function findCorpusGaps({ played, labels, counts }: Tally): string[] {
  const idle = played.filter(
    ({ spec, counts }) => spec.schedule !== undefined && counts.rounds === 0,
  )
  const unseen = Object.keys(KNOWN_FAILURES).filter((name) => labels[name] === undefined)
  return [
    ...idle.map(({ spec }) => `The script never began in: pnpm swarm ${argumentsOf(spec)}`),
    ...RARE_COUNTS.filter((name) => counts[name] === 0).map((name) => `The corpus has no ${name}.`),
    ...unseen.map(
      (name) =>
        `No fixed world shows ${name}.\n  If it is fixed, remove it from known-failures.ts. Otherwise save a new world.`,
    ),
  ]
}
