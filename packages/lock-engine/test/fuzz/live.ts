/** Plays a random life, and shortens one that fails. */
import { shorten } from '../model/shorten.ts'
import { kindOf, type Life, type LifeOptions, stepsOf } from './life.ts'
import { Run } from './view-changes.ts'

/** Each step has randomness of its own, so that a life can be lived again with fewer steps. */
export function live(options: LifeOptions, steps: readonly number[] = stepsOf(options)): Life {
  const run = new Run(options)
  let fault: string | undefined
  try {
    for (const step of steps) run.weather.step(step)
    run.heal()
  } catch (error) {
    fault = error instanceof Error ? error.message : String(error)
  }
  return { fault, trace: run.weather.trace, marks: run.weather.marks }
}

/** The life with the fewest steps that shows the same kind of fault. */
export function shortest(options: LifeOptions, fault: string): Life {
  const kind = kindOf(fault)
  const steps = shorten(stepsOf(options), (some) => kindOf(live(options, some).fault) === kind)
  return live(options, steps)
}
