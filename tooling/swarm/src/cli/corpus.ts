/** The fixed worlds of the gate: each script, and each world that has once failed. */
import { createRandom } from '@holdfast/primitives'
import { KNOWN_FAILURES } from '../checkers/known-failures.ts'
import { sharedScripts } from '../programs/with-programs.ts'
import { readSavedWorlds, specOf } from '../run/saved-worlds.ts'
import { argumentsOf, type WorldSpec } from '../run/world-spec.ts'
import { forPrograms } from '../schedules/programs/for-programs.ts'
import { byNameOnly, schedules } from '../schedules/schedules.ts'
import type { Tally } from './tally.ts'

/** Too few random worlds have these for an average. Each must happen in the corpus. */
const RARE_COUNTS = [
  'demotions',
  'blockedMoves',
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
    ...virtual.map((schedule) => ({ seed: seedOf(schedule), schedule })),
    ...[...withPrograms].map((schedule) => ({ seed: seedOf(schedule), schedule, programs: true })),
    ...readSavedWorlds().map(specOf),
  ]
}

/** With one seed, all scripts would draw the same timing and the same clients. */
function seedOf(schedule: string): number {
  return 1 + createRandom(schedule).below(1_000)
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
