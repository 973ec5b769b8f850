import type { Schedule } from '../script/schedule.ts'
import { inRounds } from '../script/stage.ts'
import { commitToWitnessLost, whenMemberLeads } from './commit-to-witness-lost.ts'

/**
 * The lease of a member depends only on the witness, because the member's heartbeats to the leader are lost.
 * The witness restarts and forgets its lease grants. Then the member is partitioned.
 */
export const witnessRestarts: Schedule = inRounds({
  name: 'witness-restarts',
  prepare: commitToWitnessLost.prepare,
  lengthInLeases: 5,
  round: (stage) =>
    whenMemberLeads(stage, () => {
      const leader = stage.leader()
      const witness = stage.node('n3')
      const [member] = stage.others(leader, witness)
      if (leader === undefined || member === undefined) return
      stage.lose(['heartbeat'], { from: member, to: leader })
      stage.after(stage.promiseMs * 1.3, () => {
        stage.restart(witness)
        stage.after(stage.random.below(5), () => stage.isolate(member))
      })
    }),
})
