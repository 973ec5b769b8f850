import { Violation } from '../../checkers/checker.ts'
import { callAsOperator, drawSession } from '../../faults/admin-commands.ts'
import { mayLoseDisk } from '../../faults/lose-disk.ts'
import { type Schedule, staged } from '../script/schedule.ts'
import { inRounds } from '../script/stage.ts'

const rounds: Schedule = inRounds({
  name: 'first-node-replaced',
  prepare(options) {
    const late = ['n2', 'n3'].map((name) => ({ name, votes: 1, late: true }))
    const world = staged(options, [{ name: 'n1', votes: 1 }, ...late])
    return { ...world, needsInit: true, faultMs: 16 * options.timing.promiseMs }
  },
  lengthInLeases: 10,
  round(stage) {
    const { promiseMs, random, world } = stage
    const first = stage.node('n1')
    const replace = (): void => {
      const clusterId = first.machine?.view?.clusterId
      first.crash()
      first.disk.record = undefined
      if (random.chance(1, 2)) world.addresses.move(first.name)
      if (random.chance(3, 4)) stage.isolate(first)
      world.givenTimings.set(first.name, world.options.timing)
      stage.after(promiseMs * random.pick([0.01, 0.5, 2]), () => first.start())
      stage.when(
        () => (first.machine?.view?.clusterId ?? clusterId) !== clusterId,
        () => {
          throw new Violation('one-cluster', 'n1 has started a second cluster on its empty disk')
        },
      )
    }
    for (const node of world.nodes) node.start()
    stage.when(() => first.machine?.view?.voters.length === 3 && mayLoseDisk(world, first), replace)
  },
})

/**
 * An operator creates a cluster on one node with `init`, and two others join. The first machine is then replaced with
 * the same settings and an empty disk, mostly where the others cannot reach it. It must wait for them, and join.
 */
export const firstNodeReplaced: Schedule = {
  ...rounds,
  run(world, random) {
    const order = { kind: 'order', call: 1, order: 'init' } as const
    callAsOperator(world.simulation.node('n1'), drawSession(random), order)
    return rounds.run(world, random)
  },
}
