/** What a cluster on a store promises with the default settings: a quick takeover, and locks that outlast an outage. */
import type { WorldNode } from '../../base/world-node.ts'
import { exitProcess } from '../../faults/store-faults.ts'
import { Holder } from '../script/holder.ts'
import type { Schedule } from '../script/schedule.ts'
import { epochOf, hasMember, type Stage } from '../script/stage.ts'
import { cutOff } from '../store/store-deaths.ts'
import { cutFromStore } from '../store/store-failovers.ts'
import { expectNoStop, stagedOnStore } from '../store/store-worlds.ts'
import { type Cluster, OUTAGE_MS, ratesOf, withDefaultTiming } from './timeout-bounds.ts'

const TAKEOVER_MS = 15_000

/** Three or five members, and one node that starts later. */
const CLUSTERS: readonly Cluster[] = [3, 5].map((count) => (options) => {
  const { mayLose: _, needsFullTimeout: __, ...mayLoseLocks } = options
  return stagedOnStore(mayLoseLocks, count, 1, { outageMs: OUTAGE_MS, aloneMs: 10_000 })
})

/** The nodes die with their clients, or go on together without the others and the store. */
function lose(stage: Stage, nodes: readonly WorldNode[], holders: readonly Holder[]): void {
  if (stage.world.options.seed % 2 === 0) {
    cutOff(stage, nodes)
    return
  }
  for (const node of nodes) {
    stage.abandon(node)
    node.crash()
    for (const holder of holders) if (holder.nodes.includes(node)) holder.client.crash(undefined)
  }
}

/** Each plays what comes before the last loss, and then names the survivor. */
const PRELUDES: readonly ((
  stage: Stage,
  loseOne: (node: WorldNode) => void,
  leave: (survivor: WorldNode) => void,
) => void)[] = [
  (stage, _, leave) => leave(stage.random.pick(stage.others())),
  // One after another.
  (stage, loseOne, leave) => {
    const survivor = stage.random.pick(stage.others())
    loseOne(stage.random.pick(stage.others(survivor)))
    stage.after(stage.random.below(3_000), () => leave(survivor))
  },
  // The survivor joins just after a loss, so its view may not be active yet.
  (stage, loseOne, leave) => {
    const [first, ...rest] = stage.others().toReversed() as [WorldNode, ...WorldNode[]]
    const late = stage.world.nodes.at(-1) as WorldNode
    loseOne(first)
    stage.after(stage.random.below(1_500), () => late.start())
    stage.when(
      () => hasMember(late, late) && rest.every((node) => epochOf(node) === epochOf(late)),
      () => stage.after(50 + stage.random.below(1_000), () => leave(late)),
    )
  },
  // During a deploy.
  (stage, _, leave) => {
    const leaver = stage.random.pick(stage.others())
    const survivor = stage.random.pick(stage.others(leaver))
    stage.abandon(leaver)
    leaver.give({ kind: 'leave' })
    stage.after(stage.random.below(1_500), () => leave(survivor))
  },
]

/** All members but one are lost. Its client must get free names in time, and those that the others' clients held. */
const minorityTakesOver = withDefaultTiming('minority-takes-over', 10, CLUSTERS, (stage) => {
  const { random } = stage
  const holders = stage.others().map((node) => new Holder(stage, node, node.name))
  const leave = (survivor: WorldNode): void => {
    const lost = stage.others(survivor)
    lose(stage, lost, holders)
    const rival = new Holder(stage, survivor, random.pick(['free', random.pick(lost).name]))
    stage.after(TAKEOVER_MS / Math.min(...ratesOf(stage)), () =>
      rival.assertHolds(`${TAKEOVER_MS} ms after the last loss`, 'slow-recovery'),
    )
  }
  stage.after(2_000 + random.below(2_000), () =>
    random.pick(PRELUDES)(stage, (node) => lose(stage, [node], holders), leave),
  )
})

/** The store is away for 45 s. Meanwhile a member may leave or exit, and its successor cannot join. */
const deployWithoutStore = withDefaultTiming('deploy-without-store', 19, CLUSTERS, (stage) => {
  const { world, random } = stage
  const replaced = random.pick(stage.others())
  const staying = stage.others(replaced)
  const holders = staying.map((node) => new Holder(stage, node, node.name))
  const stop = random.pick([
    () => undefined,
    () => replaced.give({ kind: 'leave' }),
    () => exitProcess(world, replaced),
  ])
  expectNoStop(stage, 55_000, staying)
  stage.after(2_000, () => stage.after(45_000, cutFromStore(stage, world.nodes)))
  stage.after(2_000 + random.below(20_000), () => {
    stop()
    world.nodes.at(-1)?.start()
  })
  stage.after(55_000, () => {
    for (const holder of holders) holder.assertHolds('after the outage', 'lost-lock')
  })
})

export const storeMinority: readonly Schedule[] = [minorityTakesOver, deployWithoutStore]
