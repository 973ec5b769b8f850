import type { WorldNode } from '../../base/world-node.ts'
import { broadcastCommand } from '../../faults/admin-commands.ts'
import { type Schedule, staged, voters } from '../script/schedule.ts'
import { inRounds, type Stage } from '../script/stage.ts'

/**
 * An operator stops three of five nodes, each as soon as the one before has gone. The last two must grant locks.
 * Then one of them gets the only vote. The other one dies, and the voter is restarted while late packets of the dead
 * node still arrive.
 */
export const shrinksQuickly: Schedule = inRounds({
  name: 'shrinks-quickly',
  prepare: (options) => ({
    ...staged(options, voters(5)),
    fencing: false,
    clients: options.clients.slice(0, 1),
    faultMs: 28 * options.timing.promiseMs,
  }),
  lengthInLeases: 28,
  round: (stage) => stopInTurn(stage, stage.others()),
})

function stopInTurn(stage: Stage, running: readonly WorldNode[]): void {
  if (running.length === 2) {
    stage.expectService(4 * stage.promiseMs, running)
    stage.after(4 * stage.promiseMs + 1, () =>
      broadcastCommand(stage.world, stage.random, 'voters 1'),
    )
    stage.after(6 * stage.promiseMs, () => loseStandby(stage, running))
    return
  }
  const node = stage.random.pick(running)
  const others = running.filter((other) => other !== node)
  stage.abandon(node)
  node.give({ kind: 'leave' })
  stage.when(
    () => node.state === 'down',
    () => stopInTurn(stage, others),
  )
}

function loseStandby(stage: Stage, running: readonly WorldNode[]): void {
  const leader = stage.leader()
  if (leader?.machine?.view?.voters.length !== 1) return
  const lateMs = stage.promiseMs / 4
  stage.install(({ from }) => (from === leader.name ? 'pass' : { delaysMs: [lateMs] }))
  stage.after(lateMs, () => {
    for (const node of running) if (node !== leader) node.crash()
    leader.give({ kind: 'leave' })
  })
  stage.expectService(10 * stage.promiseMs, [leader])
}
