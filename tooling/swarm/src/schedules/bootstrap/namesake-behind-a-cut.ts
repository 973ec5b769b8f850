import { cutBetween } from '@holdfast/simulator'
import { type Schedule, staged } from '../script/schedule.ts'
import { inRounds } from '../script/stage.ts'

/**
 * Split brain: the first node of a grown cluster loses its disk while it is partitioned. With `quickStart`, or after a second `init`, it
 * bootstraps a second cluster with the same name, which a new node may join. When the partition heals, that
 * cluster must yield, and its nodes must join the old one.
 */
export const namesakeBehindACut: Schedule = inRounds({
  name: 'namesake-behind-a-cut',
  prepare(options) {
    const late = ['n2', 'n3', 'n4'].map((name) => ({ name, votes: 1, late: true }))
    const world = staged(options, [{ name: 'n1', votes: 1 }, ...late])
    return { ...world, faultMs: 16 * options.timing.promiseMs }
  },
  lengthInLeases: 12,
  round(stage) {
    const { promiseMs, random, world } = stage
    const [first, joiner] = [stage.node('n1'), stage.node('n4')]
    const cut = (): void => {
      const healsAt = world.simulation.now + promiseMs * random.pick([0.5, 2, 4])
      const between = cutBetween(['n1', 'n4'], ['n2', 'n3'])
      stage.install((flight) => (world.simulation.now < healsAt ? between(flight) : 'pass'))
      world.rightfulCluster = first.machine?.view?.clusterId
      first.crash()
      first.disk.record = undefined
      world.givenTimings.set(first.name, world.options.timing)
      first.start()
      if (random.chance(1, 2)) joiner.start()
    }
    // With four voters, the two on the other side would have no quorum.
    if (joiner.starts > 0) return
    for (const name of ['n2', 'n3']) stage.node(name).start()
    stage.when(() => stage.node('n2').machine?.view?.voters.length === 3, cut)
  },
})
