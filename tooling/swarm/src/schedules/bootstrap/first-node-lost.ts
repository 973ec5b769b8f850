import { type Schedule, staged } from '../script/schedule.ts'
import { inRounds } from '../script/stage.ts'

/**
 * A cluster has grown from one node, which lists only itself as initial voter. That node loses its disk and
 * restarts. It must join the others, although by its list it could bootstrap a cluster alone.
 */
export const firstNodeLost: Schedule = inRounds({
  name: 'first-node-lost',
  prepare: (options) =>
    staged(options, [
      { name: 'n1', votes: 1 },
      { name: 'n2', votes: 1, late: true },
      { name: 'n3', votes: 1, late: true },
    ]),
  lengthInLeases: 6,
  round(stage) {
    const { promiseMs, random, world } = stage
    const first = stage.node('n1')
    const view = () => first.machine?.view
    for (const node of world.nodes) node.start()
    stage.when(
      () => view()?.members.length === 3 && view()?.voters.length === 3,
      () => {
        first.crash()
        first.disk.record = undefined
        stage.after(promiseMs * random.pick([0.01, 0.5, 2]), () => first.start())
      },
    )
  },
})
