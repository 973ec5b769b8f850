import { cutBetween } from '@holdfast/simulator'
import { type Schedule, staged } from '../script/schedule.ts'
import { epochOf, inRounds, type Stage } from '../script/stage.ts'

/**
 * Two members and a witness: the smallest cluster that can decide and has a voter which does not install views.
 */
const membersAndWitness = [
  { name: 'n1', votes: 1 },
  { name: 'n2', votes: 1 },
  { name: 'n3', votes: 1, witness: true },
] as const

/** Plays the round when a member leads. When the witness leads, it is restarted first. */
export function whenMemberLeads(stage: Stage, round: () => void): void {
  if (stage.leader()?.name !== 'n3') {
    round()
    return
  }
  stage.restart(stage.world.simulation.node('n3'))
  stage.when(() => stage.leader() !== undefined && stage.leader()?.name !== 'n3', round)
}

/**
 * One link is cut. The witness accepts a view without the member behind that link, and then misses the
 * commit. In the meantime, the witness must not keep renewing that member's lease.
 */
export const commitToWitnessLost: Schedule = inRounds({
  name: 'commit-to-witness-lost',
  prepare: (options) => staged(options, membersAndWitness),
  lengthInLeases: 5,
  round: (stage) =>
    whenMemberLeads(stage, () => {
      const leader = stage.leader()
      const witness = stage.node('n3')
      if (leader === undefined) return
      const [far] = stage.others(leader, witness)
      stage.install(cutBetween([leader.name], [far?.name ?? '']))
      // The member must not learn of its eviction from the witness.
      stage.lose(['view'], { from: witness })
      // A witness that gets the commit late renews the leader's lease again, while its last lease grant to
      // that member is still valid.
      const epoch = epochOf(leader)
      const lateMs = stage.random.pick([0.5, 5]) * stage.promiseMs
      let isHeard = false
      stage.when(
        () => epochOf(leader) > epoch,
        () =>
          stage.after(lateMs, () => {
            isHeard = true
          }),
      )
      stage.lose(['commit', 'view', 'activate'], {
        from: leader,
        to: witness,
        until: () => isHeard,
      })
    }),
})
