import type { NodeName } from '@holdfast/primitives'
import { broadcastCommand } from '../../faults/admin-commands.ts'
import { type Schedule, staged } from '../script/schedule.ts'
import { inRounds } from '../script/stage.ts'

/**
 * The lease of a member depends on itself and the tie breaker, which together have half of the votes. The
 * member is partitioned, another node becomes the tie breaker, and the old one dies. So the other half
 * continues, and knows nothing of the lease.
 */
export const tieBreakerMoves: Schedule = inRounds({
  name: 'tie-breaker-moves',
  prepare(options) {
    const world = staged(options, [
      { name: 'n1', votes: 1, witness: true },
      { name: 'n2', votes: 1 },
      { name: 'n3', votes: 1 },
      { name: 'n4', votes: 1, witness: true },
    ])
    return { ...world, tieBreaker: 'n1' }
  },
  lengthInLeases: 9,
  round(stage) {
    const { node, promiseMs, random, world } = stage
    const [old, next, member] = [node('n1'), node('n2'), node('n3')]
    const tieBreaker = (): NodeName | undefined => next.machine?.view?.tieBreaker
    if (tieBreaker() !== old.name) {
      broadcastCommand(world, random, `tie-breaker ${old.name}`)
      return
    }
    const nextLeads = (): boolean => {
      const leader = stage.leader()
      if (leader !== undefined && leader !== next && random.chance(1, 400)) stage.restart(leader)
      return leader === next
    }
    stage.lose(['heartbeat'], { from: member, to: next })
    stage.lose(['heartbeat'], { from: member, to: node('n4') })
    stage.when(nextLeads, () =>
      stage.after(promiseMs * 1.1, () => {
        stage.isolate(member)
        broadcastCommand(world, random, `tie-breaker ${next.name}`)
        stage.when(
          () => tieBreaker() === next.name,
          () => old.crash(),
        )
      }),
    )
  },
})
