import { TIMING_DEFAULT } from '@holdfast/membership'
import { Violation } from '../../checkers/checker.ts'
import { missingRecovery, missingView } from '../../world/conditions.ts'
import { type Schedule, staged, voters } from '../script/schedule.ts'
import { rollingRestarts } from './failovers.ts'

/** An odd seed has the most members that a cluster may have, which takes minutes. */
const MEMBERS = { odd: 128, even: 24 }
const VOTERS = 3
/** More waves than voters, so that no wave has two of them. */
const WAVES = 4
const WAVE_MS = 1_500
const POLL_MS = 100

/** A large cluster restarts all its members in waves, with the default timing. That must cost nothing. */
export const manyMembers: Schedule = {
  name: 'many-members',
  prepare(drawn) {
    const timing = { ...TIMING_DEFAULT, rho: drawn.timing.rho }
    const options = rollingRestarts.prepare({ ...drawn, timing })
    const nodes = voters(drawn.seed % 2 === 1 ? MEMBERS.odd : MEMBERS.even).map(({ name }, at) => ({
      name,
      votes: at < VOTERS ? 1 : 0,
    }))
    return {
      ...staged(options, nodes),
      nodeLimits: { sessionLeaseMs: 10_000, drainMs: timing.promiseMs, restartMs: 0 },
      pingMs: 400,
      // Each further view or packet costs as much as a small world.
      tokensPerView: 2 ** 27,
      split: false,
      path: { ...options.path, latency: { kind: 'constant', ms: 1 } },
      workload: { ...options.workload, holdMs: 1_000, hotShare: 10, coldNames: 100 },
      faultMs: (WAVES + 1) * WAVE_MS,
      boundMs: 10 * timing.promiseMs,
    }
  },
  run(world) {
    const { nodes, simulation } = world
    const waveOf = (wave: number): typeof nodes => nodes.filter((_, at) => at % WAVES === wave)
    let begun = 0
    const step = (): void => {
      if (waveOf(begun - 1).every(({ state }) => state === 'down')) {
        world.abandoned.clear()
        for (const node of waveOf(begun - 1)) node.start()
      }
      const isBack = waveOf(begun - 1).every(({ starts }) => starts > 1)
      if (isBack && (missingView(world, nodes) ?? missingRecovery(nodes)) === undefined) {
        for (const node of waveOf(begun)) {
          world.abandoned.add(node.name)
          node.give({ kind: 'leave' })
        }
        begun += 1
      }
      if (begun <= WAVES) simulation.after(POLL_MS, step)
    }
    step()
    return () => {
      const odd = nodes.find(({ starts }) => starts !== 2)
      if (odd !== undefined)
        throw new Violation('service-returns', `${odd.name} has ${odd.starts} starts instead of 2`)
      world.counts.rounds += WAVES
    }
  },
}
