import type { WorldNode } from '../../base/world-node.ts'
import { type Schedule, staged } from '../script/schedule.ts'
import { inRounds } from '../script/stage.ts'

/**
 * The lease of a member depends on two old voters. Two new voters join. At the moment when their view is
 * installed, the old voters die. So the quorum that is left knows nothing of the lease.
 */
export const electorateMoves: Schedule = inRounds({
  name: 'electorate-moves',
  prepare: (options) =>
    staged(options, [
      { name: 'n1', votes: 1, witness: true },
      { name: 'n2', votes: 1, witness: true },
      { name: 'n3', votes: 1 },
      { name: 'n4', votes: 0 },
      { name: 'n5', votes: 1, late: true },
      { name: 'n6', votes: 1, late: true },
    ]),
  lengthInLeases: 9,
  round(stage) {
    const { node, promiseMs, random } = stage
    if (node('n5').starts > 0) return
    const survivor = node('n3')
    const member = node('n4')
    const survivorLeads = (): boolean => {
      const leader = stage.leader()
      if (leader !== undefined && leader !== survivor && random.chance(1, 400)) {
        stage.restart(leader)
      }
      return leader === survivor
    }
    const view = (of: WorldNode) => of.machine?.view
    stage.lose(['heartbeat'], { from: member, to: survivor })
    stage.when(survivorLeads, () => {
      stage.after(promiseMs * 1.1, () => {
        node('n5').start()
        node('n6').start()
        stage.when(
          () => view(survivor)?.members.length === 4,
          // A new node gets its vote after it has been a member for one lease duration. The old member is
          // isolated just before that.
          () => stage.after(promiseMs * 0.95, () => stage.isolate(member)),
        )
        const votes = (of: WorldNode): number => view(of)?.voters.length ?? 0
        stage.when(
          () => [survivor, node('n5'), node('n6')].every((of) => votes(of) === 5),
          () => {
            node('n1').crash()
            node('n2').crash()
          },
        )
      })
    })
  },
})
