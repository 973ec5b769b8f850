import { createRandom } from '@holdfast/primitives'
import { findSchedule } from '../schedules/schedules.ts'
import { withTimeout } from '../schedules/script/schedule.ts'
import type { SwarmOptions } from '../world/options.ts'

/** Gives half of the worlds a session timeout. In a third of those with random faults, an operator changes it. */
export function withDrawnTimeout(options: SwarmOptions): SwarmOptions {
  const { seed, schedule, nodeLimits, calm } = options
  const random = createRandom(`${seed}/session timeout`)
  const script = schedule === undefined ? undefined : findSchedule(schedule)
  const hasFaults = script === undefined || script.hasDrawnFaults === true
  // Other scripts bound the time of a recovery, or bootstrap sooner than real nodes.
  const fits = hasFaults || script.takesGrace === true || nodeLimits.restartMs > 0
  if (!fits || options.timeoutMs !== undefined || random.chance(1, 2)) return options
  const world = withTimeout(options)
  if (!hasFaults || calm || random.chance(2, 3)) return world
  const changes = Array.from({ length: 3 }, (_, at) => ({
    name: 'change-timeout' as const,
    atMs: random.below(Math.floor(options.faultMs)),
    lengthMs: options.timing.promiseMs * random.pick([0.1, 1, 5]),
    label: `timeout change ${at}`,
  }))
  const { timing } = random.pick([options, world])
  return { ...world, timing, faults: [...options.faults, ...changes] }
}
