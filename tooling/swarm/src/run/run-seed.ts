import { Violation } from '../checkers/checker.ts'
import { drawOptions, type ForcedOptions } from '../draw/draw-options.ts'
import { withSlew } from '../draw/draw-slew.ts'
import { withDrawnTimeout } from '../draw/draw-timeout.ts'
import { withPrograms } from '../programs/with-programs.ts'
import { findSchedule } from '../schedules/schedules.ts'
import type { WorkCounts } from '../world/counts.ts'
import type { SwarmOptions } from '../world/options.ts'
import { createWorld, type World } from '../world/world.ts'
import { describeTrace } from './describe-trace.ts'
import { runPhases } from './phases.ts'

export interface Failure {
  readonly checker: string
  readonly sentence: string
  /** The time of the violation, in virtual ms. */
  readonly at: number
  readonly trace: readonly string[]
}

export interface SeedResult {
  readonly seed: number
  readonly options: SwarmOptions
  readonly counts: WorkCounts
  readonly digest: string
  readonly failure: Failure | undefined
}

export interface RunOptions extends ForcedOptions {
  /** How many of the last events of a failing run are kept. Default 0. */
  readonly traceEntriesMax?: number
  /** Changes the drawn options, to shrink a failing world. */
  readonly change?: (options: SwarmOptions) => SwarmOptions
}

/** Runs one world from start to end. Never rejects for anything that happens in the world. */
export async function runSeed(seed: number, given: RunOptions = {}): Promise<SeedResult> {
  const drawn = withSlew(prepare(drawOptions(seed, given)), given.programs === true)
  const populated = given.programs === true ? withPrograms(drawn) : drawn
  const timed = given.keepsTiming === true ? populated : withDrawnTimeout(populated)
  const options = given.change === undefined ? timed : given.change(timed)
  const world = createWorld(options, { traceEntriesMax: given.traceEntriesMax ?? 0 })
  const failure = await findFailure(world, given.programs === true)
  const { counts, simulation } = world
  counts.events = simulation.events
  counts.simulatedMs = simulation.now
  return { seed, options, counts, digest: simulation.digest(), failure }
}

function prepare(options: SwarmOptions): SwarmOptions {
  const { schedule } = options
  return schedule === undefined ? options : findSchedule(schedule).prepare(options)
}

async function findFailure(world: World, hasPrograms: boolean): Promise<Failure | undefined> {
  try {
    if (hasPrograms) await (await import('../programs/run-with-programs.ts')).runWithPrograms(world)
    else runPhases(world)
    return undefined
  } catch (error) {
    const { simulation } = world
    const trace = describeTrace(simulation.trace)
    if (error instanceof Violation) {
      return { checker: error.checker, sentence: error.message, at: simulation.now, trace }
    }
    const isError = error instanceof Error
    const checker = isError ? error.name : 'thrown'
    const sentence = isError ? (error.stack ?? error.message) : String(error)
    return { checker, sentence, at: simulation.now, trace }
  }
}
