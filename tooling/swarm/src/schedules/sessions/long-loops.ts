import { clientClockStep } from '../../faults/client-faults.ts'
import { withFailoverClients } from '../failover/failovers.ts'
import type { Schedule } from '../script/schedule.ts'
import { inRounds } from '../script/stage.ts'
import { revokeOne } from './operator-revokes.ts'

/** Programs make calls in loops that may outlast their leases (C8), during the world's random faults. */
export const longLoops: Schedule = {
  name: 'long-loops',
  hasDrawnFaults: true,
  prepare: (options) => options,
  run(world, random) {
    const { promiseMs } = world.options.timing
    let isOver = false
    const next = (): void => {
      if (isOver) return
      world.counts.rounds += 1
      random.pick(world.workingClients).client.loop(promiseMs * random.pick([0.5, 1.2, 2, 3]))
      world.simulation.after(promiseMs / 4, next)
    }
    next()
    return () => {
      isOver = true
    }
  },
}

/** Keepalive threads renew for blocked programs, and fail over (C9, C10). Meanwhile an operator revokes, clocks step, and a node fails. */
export const sideRenewals: Schedule = inRounds({
  name: 'side-renewals',
  takesGrace: true,
  prepare(options) {
    const world = withFailoverClients(options)
    return { ...world, workload: { ...world.workload, holdMs: options.timing.promiseMs / 2 } }
  },
  lengthInLeases: 5,
  round(stage) {
    const { promiseMs, random, world } = stage
    const sometimes = (count: number, action: () => void): void => {
      for (let at = 0; at < count; at += 1) stage.after(random.below(4 * promiseMs), action)
    }
    sometimes(16, () => {
      const { client } = random.pick(world.workingClients)
      const lengthMs = promiseMs * random.pick([0.5, 1.2, 2, 3])
      if (random.chance(1, 2)) client.block(lengthMs)
      else client.loop(lengthMs, random.pick(['side', 'own'] as const))
    })
    sometimes(6, () => revokeOne(stage, false))
    sometimes(2, () => clientClockStep(world, random))
    const node = random.pick(stage.others())
    const faults = [() => node.crash(), () => stage.restart(node), () => stage.isolate(node)]
    sometimes(1, random.pick([...faults, () => node.give({ kind: 'leave' })]))
  },
})
