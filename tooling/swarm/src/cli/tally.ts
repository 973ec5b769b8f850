import { hash } from 'node:crypto'
import { type Finding, labelOf } from '../checkers/failures.ts'
import { argumentsOf, type WorldSpec } from '../run/world-spec.ts'
import { addCounts, createCounts, type WorkCounts } from '../world/counts.ts'
import { playWorlds } from './pool.ts'
import { createProgress } from './progress.ts'
import type { Played } from './worker-messages.ts'

/** A run stops after this many worlds that fail it. */
const FAILED_MAX = 10

/** What a set of worlds has done, and how they have failed. */
export interface Tally {
  readonly played: readonly Played[]
  /** The worlds that fail the run by themselves. */
  readonly failed: readonly Played[]
  /** For each label of a failure, how many worlds had it. */
  readonly labels: Readonly<Record<string, number>>
  readonly counts: WorkCounts
  /** The same for two runs only if all their events were the same. */
  readonly digest: string
  readonly realMs: number
  readonly cpuMs: number
}

export interface TallyOptions {
  readonly jobs: number
  readonly json: boolean
  /** True if a failure of availability is only counted, and fails no world by itself. */
  readonly countsAvailability: boolean
}

/** True if the failure fails a run by itself. */
export function isFatal({ kind, known }: Finding, countsAvailability: boolean): boolean {
  return known === undefined && (kind === 'violation' || !countsAvailability)
}

/** Plays the worlds, and prints each failure with the command that replays it. */
export async function playAndTally(
  worlds: readonly WorldSpec[],
  { jobs, json, countsAvailability }: TallyOptions,
): Promise<Tally> {
  const [played, failed]: [Played[], Played[]] = [[], []]
  const labels: Record<string, number> = {}
  const counts = createCounts()
  const progress = createProgress()
  const startedAt = Date.now()
  const onResult = (result: Played): boolean => {
    played.push(result)
    addCounts(counts, result.counts)
    if (result.failures.some((one) => isFatal(one, countsAvailability))) failed.push(result)
    for (const failure of result.failures) {
      const label = labelOf(failure)
      labels[label] = (labels[label] ?? 0) + 1
      progress.end()
      // One example of a known failure is enough.
      if (!json && (failure.known === undefined || labels[label] === 1)) show(result.spec, failure)
    }
    progress.show(`swarm: ${played.length} of ${worlds.length} worlds, ${failed.length} failed`)
    return failed.length < FAILED_MAX
  }
  await playWorlds(worlds, { jobs, plant: undefined, onResult })
  progress.end()
  const digest = hash(
    'sha1',
    played
      .map((one) => one.digest)
      .toSorted()
      .join(),
  ).slice(0, 16)
  const cpuMs = played.reduce((sum, one) => sum + one.cpuMs, 0)
  return { played, failed, labels, counts, digest, realMs: Date.now() - startedAt, cpuMs }
}

function show(spec: WorldSpec, { kind, known, checker, sentence }: Finding): void {
  console.log(known ? `known failure ${known}` : `${kind} (${checker}): ${sentence}`)
  console.log(`  replay: pnpm swarm ${argumentsOf(spec)} --trace`)
}
