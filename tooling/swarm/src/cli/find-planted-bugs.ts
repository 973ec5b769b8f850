import { newFailureIn } from '../checkers/failures.ts'
import type { Plant } from '../plants/plant.ts'
import { findPlant, plants } from '../plants/plants.ts'
import { seedRange } from '../run/world-spec.ts'
import { type Arguments, forcedBy } from './args.ts'
import { playWorlds } from './pool.ts'
import { createProgress } from './progress.ts'

interface Catch {
  readonly plant: Plant
  readonly seed: number | undefined
  readonly seconds: number
  /** The checker that found the bug; `undefined` when none did. */
  readonly checker: string | undefined
  readonly sentence: string
}

/** The maximum length of a message in the table. */
const SENTENCE_MAX = 120

/** Plants one bug, or all bugs one after the other. Returns 0 when each bug was found. */
export async function findPlantedBugs(options: Arguments, name: string): Promise<number> {
  const selected = name === 'all' ? plants : [findPlant(name)]
  const catches: Catch[] = []
  if (!options.json && selected.length > 1) {
    console.log(
      '| Bug | Group | Seed | By | Seconds | How |\n| --- | --- | --- | --- | --- | --- |',
    )
  }
  for (const plant of selected) {
    const caught = await findPlantedBug(options, plant)
    catches.push(caught)
    if (!options.json) console.log(rowOf(caught))
  }
  if (options.json) console.log(JSON.stringify(catches))
  const missed = catches.filter(({ checker }) => checker === undefined)
  if (!options.json) console.log(`${catches.length - missed.length} of ${catches.length} found`)
  return missed.length === 0 ? 0 : 1
}

interface Find {
  readonly seed: number
  readonly checker: string
  readonly sentence: string
}

async function findPlantedBug(options: Arguments, plant: Plant): Promise<Catch> {
  const startedAt = Date.now()
  const known =
    plant.seed === undefined
      ? undefined
      : await search({ ...options, from: plant.seed, seeds: 1 }, plant)
  const find = known ?? (await search(options, plant))
  const seconds = (Date.now() - startedAt) / 1_000
  const sentence = find?.sentence.split('\n')[0] ?? ''
  return { plant, seed: find?.seed, seconds, checker: find?.checker, sentence }
}

async function search(options: Arguments, plant: Plant): Promise<Find | undefined> {
  const end = options.from + options.seeds
  let from = options.from
  let find: Find | undefined
  while (from < end && find === undefined) {
    const seen = await firstFailure({ ...options, from, seeds: end - from }, plant)
    if (seen === undefined) break
    from = seen.seed + 1
    // When the seed also fails without the bug, it has found something else.
    const baseline = await firstFailure({ ...options, from: seen.seed, seeds: 1 }, plant, true)
    if (baseline === undefined) find = seen
  }
  return find
}

/** Returns the smallest failing seed among those that ran concurrently. */
async function firstFailure(
  options: Arguments,
  plant: Plant,
  withoutBug = false,
): Promise<Find | undefined> {
  const progress = createProgress()
  let find: Find | undefined
  await playWorlds(seedRange(options.from, options.seeds, forcedBy(options, plant)), {
    jobs: options.jobs,
    plant: withoutBug ? undefined : plant.name,
    onResult({ spec: { seed }, failures }) {
      const failure = newFailureIn(failures)
      if (failure !== undefined && seed < (find?.seed ?? Number.POSITIVE_INFINITY)) {
        find = { seed, ...failure }
      }
      progress.show(`${plant.name}: seed ${seed}`)
      return find === undefined
    },
  })
  progress.end()
  return find
}

function rowOf({ plant, seed, seconds, checker, sentence }: Catch): string {
  const how = checker === undefined ? 'NOT FOUND' : checker
  const summary =
    sentence.length > SENTENCE_MAX ? `${sentence.slice(0, SENTENCE_MAX)} ...` : sentence
  return `| ${plant.name} | ${plant.group} | ${seed ?? ''} | ${how} | ${seconds.toFixed(1)} | ${summary} |`
}
