import type { MembershipTiming } from '@holdfast/membership'
import type { Millis } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'
import { drawExponential, drawWithin } from '@holdfast/simulator'
import { type FaultName, faultNames } from '../base/fault-names.ts'
import type { FaultWindow } from '../world/options.ts'

/** Draws which kinds of faults this world has, how often they come, and how long they last. */
export function drawFaults(
  random: Random,
  world: { readonly timing: MembershipTiming; readonly lengthMs: Millis },
  names: readonly FaultName[] = drawNames(random),
): readonly FaultWindow[] {
  if (names.length === 0) return []
  const { promiseMs } = world.timing
  const meanGapMs = promiseMs * random.pick([0.3, 1, 1, 3])
  const lengths = random.pick([
    [0.02, 0.2],
    [0.3, 1.5],
    [0.02, 0.3, 1, 1, 3],
  ])
  const windows: FaultWindow[] = []
  for (let at = 0; at < world.lengthMs; at += 20 + drawExponential(random, meanGapMs)) {
    const lengthMs = drawWithin(random, 2 * promiseMs * random.pick(lengths))
    windows.push({ name: random.pick(names), atMs: at, lengthMs, label: `fault ${windows.length}` })
  }
  return windows
}

function drawNames(random: Random): readonly FaultName[] {
  const share = random.pick([0, 1, 3, 6, 10])
  if (random.chance(1, 6)) return [random.pick(faultNames)]
  return faultNames.filter(() => random.chance(share, 10))
}
