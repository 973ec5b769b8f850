import { type Failure, labelOf, newFailureIn } from '../checkers/failures.ts'
import { plantBug } from '../plants/plant-bug.ts'
import { findPlant } from '../plants/plants.ts'
import { replaceSystem } from '../programs/replace-system.ts'
import type { RunOptions, SeedResult } from '../run/run-seed.ts'
import { saveWorld } from '../run/saved-worlds.ts'
import { shrink } from '../run/shrink.ts'
import { argumentsOf, type WorldSpec } from '../run/world-spec.ts'
import type { FaultWindow, SwarmOptions } from '../world/options.ts'
import type { Arguments } from './args.ts'
import { showOptions } from './shown-options.ts'

const TRACE_ENTRIES_MAX = 400

/** Runs one world and prints what happens. Returns 0 when nothing has failed. */
export async function replay(given: Arguments, spec: WorldSpec): Promise<number> {
  replaceSystem()
  if (given.plant !== undefined) plantBug(findPlant(given.plant))
  const result = await play({ ...spec, traceEntriesMax: given.trace ? TRACE_ENTRIES_MAX : 0 })
  const { failures, counts, digest } = result
  const failure = newFailureIn(failures) ?? failures[0]
  if (given.json) console.log(JSON.stringify({ seed: spec.seed, digest, counts, failures }))
  else show(spec, result, failure)
  const options =
    given.shrink && failure ? await shrunk(spec, result.options, failure) : result.options
  if (given.save !== undefined)
    saveWorld({ name: given.save, programs: spec.programs === true, options })
  return Number(failure !== undefined)
}

/** The import comes late, so that the planted bug is in place before its file is loaded. */
async function play(options: RunOptions): Promise<SeedResult> {
  return (await import('../run/run-seed.ts')).runSeed(options)
}

function show(spec: WorldSpec, result: SeedResult, worst: Failure | undefined): void {
  const { options, counts, digest, failures } = result
  console.log(argumentsOf(spec))
  for (const line of showOptions(options)) console.log(`  ${line}`)
  for (const line of worst?.trace ?? []) console.log(line)
  console.log(`${counts.events} events, ${counts.grants} grants, ${counts.viewChanges} views`)
  console.log(`digest ${digest}`)
  for (const one of failures)
    console.log(`${labelOf(one)} (${one.checker}) at ${one.at.toFixed(3)} ms: ${one.sentence}`)
  if (worst === undefined) console.log('no failure')
}

async function shrunk(
  spec: WorldSpec,
  options: SwarmOptions,
  failure: Failure,
): Promise<SwarmOptions> {
  const isSame = (one: Failure): boolean =>
    one.checker === failure.checker && labelOf(one) === labelOf(failure)
  const stillFails = async (faults: readonly FaultWindow[]): Promise<boolean> =>
    (await play({ ...spec, change: (world) => ({ ...world, faults }) })).failures.some(isSame)
  const faults = await shrink(options.faults, stillFails)
  console.log(`shrunk to ${faults.length} of ${options.faults.length} faults:`)
  for (const { name, atMs, lengthMs } of faults)
    console.log(`  ${name} at ${atMs.toFixed(0)} for ${lengthMs.toFixed(0)} ms`)
  return { ...options, faults }
}
