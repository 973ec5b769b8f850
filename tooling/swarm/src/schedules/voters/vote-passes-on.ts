import type { WorldNode } from '../../base/world-node.ts'
import { broadcastCommand } from '../../faults/admin-commands.ts'
import { type Schedule, staged, voters } from '../script/schedule.ts'
import { inRounds, type Stage } from '../script/stage.ts'

/** These times are in lease durations. A node with a recently evicted name waits for its vote. */
const VOTE_WITHIN = 12
const SERVE_WITHIN = 6
const ROUND = 26

/**
 * A machine with a vote dies for good. In the first round an operator removes it, because no other node can
 * take its vote. In later rounds a new machine with a new name takes the vote. Then a second voter dies, and
 * the others must grant locks without either of the two.
 */
export const votePassesOn: Schedule = inRounds({
  name: 'vote-passes-on',
  prepare(options) {
    const world = staged(options, [...voters(3), { name: 'n4', votes: 1, late: true }])
    return { ...world, fencing: false, faultMs: 2.2 * ROUND * options.timing.promiseMs }
  },
  lengthInLeases: ROUND,
  round(stage) {
    const { world } = stage
    const spare = stage.node('n4')
    const isFirst = world.counts.rounds === 1
    // A node that came back in the round before may still wait for its vote.
    const hasVoters = (): boolean =>
      stage.others().filter((node) => hasVote(stage.leader(), node)).length >= 3
    stage.when(hasVoters, () => loseTwo(stage, isFirst ? undefined : spare))
  },
})

/** Without a spare node, an operator has to remove the vote of the first machine. */
function loseTwo(stage: Stage, spare: WorldNode | undefined): void {
  const { promiseMs } = stage
  const leader = stage.leader()
  const [first, second] = stage.others(leader).filter((node) => hasVote(leader, node))
  if (first === undefined || second === undefined) return
  first.crash()
  first.disk.record = undefined
  if (spare === undefined) removeAgain(stage, first)
  else spare.start()
  const hasPassed = (): boolean => !hasVote(leader, first)
  stage.expectRecovery(VOTE_WITHIN * promiseMs, () =>
    hasPassed() ? undefined : `the cluster still needs the vote of ${first.name}, which died`,
  )
  // The removal takes the vote of the second machine, too: two voters would need each other.
  stage.when(hasPassed, () => {
    second.crash()
    stage.expectService(SERVE_WITHIN * promiseMs, stage.others(first, second))
  })
}

function hasVote(leader: WorldNode | undefined, { name }: WorldNode): boolean {
  return leader?.machine?.view?.voters.some(({ node }) => node === name) === true
}

/** The cluster refuses the command until it has evicted the node. */
function removeAgain(stage: Stage, node: WorldNode): void {
  broadcastCommand(stage.world, stage.random, `remove ${node.name}`)
  stage.after(stage.promiseMs / 2, () => removeAgain(stage, node))
}
