import { Violation } from '../checkers/checker.ts'
import type { Failure, Finding } from '../checkers/failures.ts'
import { drawOptions, type ForcedOptions } from '../draw/draw-options.ts'
import { withSlew } from '../draw/draw-slew.ts'
import { withDrawnTimeout } from '../draw/draw-timeout.ts'
import { withPrograms } from '../programs/with-programs.ts'
import { findSchedule } from '../schedules/schedules.ts'
import type { WorkCounts } from '../world/counts.ts'
import type { SwarmOptions } from '../world/options.ts'
import { createWorld } from '../world/world.ts'
import { runPhases } from './phases.ts'
import { findSavedWorld } from './saved-worlds.ts'
import type { WorldSpec } from './world-spec.ts'

export interface SeedResult {
  readonly options: SwarmOptions
  readonly counts: WorkCounts
  readonly digest: string
  readonly failures: readonly Failure[]
}

export interface RunOptions extends WorldSpec {
  /** How many of the last events before a failure are kept. Default 0. */
  readonly traceEntriesMax?: number
  /** Changes the options, to shrink a failing world. */
  readonly change?: (options: SwarmOptions) => SwarmOptions
}

/** Runs one world from start to end. Never rejects for anything that happens in the world. */
export async function runSeed(given: RunOptions): Promise<SeedResult> {
  const { seed, saved, change, traceEntriesMax = 0 } = given
  const original = saved === undefined ? draw(seed, given) : restore(saved)
  const options = change === undefined ? original : change(original)
  const world = createWorld(options, { traceEntriesMax })
  try {
    if (given.programs)
      await (await import('../programs/run-with-programs.ts')).runWithPrograms(world)
    else runPhases(world)
  } catch (error) {
    world.report(toViolation(error))
  }
  const { counts, simulation, failures } = world
  counts.events = simulation.events
  counts.simulatedMs = simulation.now
  return { options, counts, digest: simulation.digest(), failures }
}

function draw(seed: number, forced: ForcedOptions): SwarmOptions {
  const { programs = false, keepsTiming = false } = forced
  const drawn = withSlew(prepare(drawOptions(seed, forced)), programs)
  const populated = programs ? withPrograms(drawn) : drawn
  return keepsTiming ? populated : withDrawnTimeout(populated)
}

function prepare(options: SwarmOptions): SwarmOptions {
  const { schedule } = options
  return schedule === undefined ? options : findSchedule(schedule).prepare(options)
}

/** An option that is newer than the saved world is drawn. JSON has left out those that were `undefined`. */
function restore(name: string): SwarmOptions {
  const { options, programs } = findSavedWorld(name)
  const { schedule, tieBreaker } = options
  return { ...drawOptions(options.seed, { programs }), ...options, schedule, tieBreaker }
}

function toViolation(error: unknown): Finding {
  if (error instanceof Violation)
    return { kind: 'violation', checker: error.checker, sentence: error.message }
  if (!(error instanceof Error))
    return { kind: 'violation', checker: 'thrown', sentence: `${error}` }
  return { kind: 'violation', checker: error.name, sentence: error.stack ?? error.message }
}
