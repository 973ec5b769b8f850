/** A node without peers restarts in order, and saves the locks of its clients for its next start. */
import type { Millis } from '@holdfast/primitives'
import type { SwarmOptions } from '../options.ts'
import type { WorldNode } from '../world-node.ts'
import { withMovingClients } from './moves.ts'
import { type Schedule, staged, voters } from './schedule.ts'
import { inRounds, type Stage } from './stage.ts'

/** How many promises the next start keeps the locks. */
const KEPT = 3
/** Two starts take this long until they lead, whatever the timing. */
const STARTS_MS: Millis = 1_200

/** The node is soon back, and nothing else fails. Programs must lose nothing. */
export const upgradedAlone: Schedule = inRounds({
  name: 'upgraded-alone',
  prepare: (options) => ({
    ...alone(options, 10_000),
    mayLose: 'nothing',
    connectionMs: 3_600_000,
  }),
  promises: KEPT + 2,
  round: (_, node) => node.give({ kind: 'leave' }),
})

/** The disk is slow, the node is back late, and some clients hang meanwhile. Either start may die. */
export const restartsAlone: Schedule = inRounds({
  name: 'restarts-alone',
  prepare(options) {
    const world = alone(
      options,
      Math.min(10_000, Math.round(KEPT * options.timing.promiseMs) + STARTS_MS),
    )
    return { ...world, faultMs: 3 * world.faultMs }
  },
  promises: 3 * KEPT,
  round(stage, node) {
    const { promiseMs, random, world } = stage
    const ms = promiseMs * random.pick([0.001, 0.05])
    node.disk.setBehaviour({ latency: { kind: 'constant', ms }, failurePerMille: 0 })
    stage.atEnd(() => node.disk.setBehaviour(world.options.disk))
    stage.abandon(node)
    node.give({ kind: 'leave' })
    if (random.chance(1, 5))
      stage.when(
        () => hasSaved(node),
        () => node.crash(),
      )
    stage.when(
      () => node.state === 'down',
      () =>
        stage.after(promiseMs * random.pick([0.1, 0.1, 1, KEPT]), () => startAgain(stage, node)),
    )
  },
})

function startAgain(stage: Stage, node: WorldNode): void {
  const { promiseMs, random, world } = stage
  const hangMs = world.options.nodeLimits.restartMs * random.pick([0.3, 1])
  for (const { client } of world.residents) if (random.chance(1, 3)) client.hang(hangMs)
  world.abandoned.delete(node.name)
  node.start()
  stage.after(STARTS_MS / 2 + promiseMs * random.pick([-0.1, 0.1, 0.5, 1]), () => {
    const way = random.below(4)
    if (way === 0) stage.restart(node)
    else if (way === 1) node.give({ kind: 'leave' })
  })
}

function hasSaved({ disk }: WorldNode): boolean {
  return typeof disk.record === 'object' && disk.record !== null && 'saved' in disk.record
}

function alone(options: SwarmOptions, restartMs: Millis): SwarmOptions {
  const { promiseMs } = options.timing
  return {
    ...staged(withMovingClients(options), voters(1)),
    nodeLimits: { sessionLeaseMs: restartMs, drainMs: promiseMs / 2, restartMs },
    leasesDiffer: false,
    boundMs: options.boundMs + restartMs,
    connectionMs: 10 * promiseMs,
  }
}
