import type { Millis } from '@holdfast/primitives'
import { Violation } from '../checkers/checker.ts'
import type { World } from './world.ts'

const POLL_MS = 25
/** What is still missing after this many times its bound counts as a hang. */
const HANG_AFTER_BOUNDS = 3

/** A condition that a world must reach. */
export interface Goal {
  readonly checker: string
  readonly boundMs: Millis
  /** Returns what is missing, or `undefined`. */
  missing(): string | undefined
}

/**
 * Yields the times until which the world must run for nothing to be missing. A goal that is reached late is a
 * slow recovery, and one that is never reached is a violation.
 */
export function* stepsTo(world: World, goal: Goal, pollMs: Millis): Generator<number> {
  const { simulation } = world
  const { checker, boundMs } = goal
  const start = simulation.now
  let late: string | undefined
  for (let what = goal.missing(); what !== undefined; what = goal.missing()) {
    if (simulation.now >= start + boundMs) late ??= `${what} after ${boundMs} ms`
    if (simulation.now >= start + HANG_AFTER_BOUNDS * boundMs)
      throw new Violation(checker, `${what} after ${HANG_AFTER_BOUNDS * boundMs} ms`)
    yield Math.min(simulation.now + pollMs, late === undefined ? start + boundMs : Infinity)
  }
  if (late !== undefined) world.report({ kind: 'slow-recovery', checker, sentence: late })
}

/** Lets time pass until nothing is missing. */
export function within(world: World, goal: Goal): void {
  for (const until of stepsTo(world, goal, POLL_MS)) world.simulation.run(until)
}
