import { createMembership } from '@holdfast/membership'
import type { WorldNode } from '../../base/world-node.ts'
import { mayLoseDisk } from '../../faults/lose-disk.ts'
import { type Schedule, staged, voters } from '../script/schedule.ts'
import { inRounds, type Stage } from '../script/stage.ts'

/**
 * An operator tries a new machine as a single-node cluster, and then starts it as a peer with the data
 * directory of that trial. It must not serve the trial's cluster, even while it reaches nobody. With an empty
 * directory it joins.
 */
export const triedAlone: Schedule = inRounds({
  name: 'tried-alone',
  prepare: (options) => staged(options, voters(3)),
  lengthInLeases: 8,
  round(stage) {
    const { promiseMs, random, world } = stage
    const node = random.pick(stage.others())
    if (!mayLoseDisk(world, node)) return
    const { record } = node.disk
    node.crash()
    node.disk.record = recordOfTrial(stage, node)
    if (random.chance(1, 2)) stage.isolate(node)
    node.start()
    stage.atEnd(() => {
      node.crash()
      node.disk.record = random.pick([undefined, record])
    })
    stage.expectService(6 * promiseMs, stage.others(node))
  },
})

/** Lets a membership state machine bootstrap a single-node cluster, and returns its last record. */
function recordOfTrial({ world, random }: Stage, { name: node }: WorldNode): unknown {
  const machine = createMembership({
    cluster: 'swarm',
    self: { node, incarnation: random.hex16(), address: world.addresses.of(node), votes: 1 },
    genesis: [{ node, votes: 1 }],
    seeds: [],
    timing: world.options.timing,
    random,
  })
  let record: unknown
  machine.handle({ kind: 'tick' }, 0)
  for (let outputs = machine.drain(); outputs.length > 0; outputs = machine.drain()) {
    for (const output of outputs) {
      if (output.kind !== 'store') continue
      record = output.record
      machine.handle({ kind: 'stored', write: output.write }, 0)
    }
  }
  return record
}
