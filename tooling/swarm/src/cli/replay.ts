import { plantBug } from '../plants/plant-bug.ts'
import { findPlant } from '../plants/plants.ts'
import { replaceSystem } from '../programs/replace-system.ts'
import { shrink } from '../run/shrink.ts'
import { type Arguments, forcedBy } from './args.ts'
import { showOptions } from './shown-options.ts'

const TRACE_ENTRIES_MAX = 400

/** Runs one seed and prints what happens. Returns 0 when no property was violated. */
export async function replay(options: Arguments, seed: number): Promise<number> {
  replaceSystem()
  const plant = options.plant === undefined ? undefined : findPlant(options.plant)
  if (plant !== undefined) plantBug(plant)
  // This import comes late, so that the planted bug is in place before its file is loaded.
  const { runSeed } = await import('../run/run-seed.ts')
  const given = {
    ...forcedBy(options, plant),
    traceEntriesMax: options.trace ? TRACE_ENTRIES_MAX : 0,
  }
  const result = await runSeed(seed, given)
  const { failure, counts, digest } = result
  if (options.json) {
    console.log(JSON.stringify({ seed, digest, counts, failure }))
    return failure === undefined ? 0 : 1
  }
  console.log(`seed ${seed}`)
  for (const line of showOptions(result.options)) console.log(`  ${line}`)
  for (const line of failure?.trace ?? []) console.log(line)
  console.log(`${counts.events} events, ${counts.grants} grants, ${counts.viewChanges} views`)
  console.log(`digest ${digest}`)
  if (failure === undefined) {
    console.log('no violation')
    return 0
  }
  console.log(`violates ${failure.checker} at ${failure.at.toFixed(3)} ms: ${failure.sentence}`)
  if (options.shrink) {
    for (const line of await shrink(result, (change) => runSeed(seed, { ...given, change }))) {
      console.log(line)
    }
  }
  return 1
}
