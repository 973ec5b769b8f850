import { createRandom } from '@holdfast/primitives'
import type { FaultName } from '../../base/fault-names.ts'
import { drawFaults } from '../../faults/draw-faults.ts'
import { runWithoutFaults, type Schedule, staged, voters } from '../script/schedule.ts'

const faultsOfAll: readonly FaultName[] = [
  'crash',
  'crash-mid-turn',
  'restart-at-once',
  'leave',
  'pause',
  'isolate',
  'cut-pair',
  'cut-halves',
]

/** Nodes with and without disks are one cluster. They end in any order and at any pace, and the service must return. */
export const someForgetful: Schedule = {
  name: 'some-forgetful',
  hasDrawnFaults: true,
  prepare(options) {
    const random = createRandom(`${options.seed}/forgetful`)
    const nodes = voters(random.pick([3, 3, 5]))
    const withDisk = random.pick(nodes)
    const inMemory = nodes.filter((node) => node !== withDisk && random.chance(2, 3))
    const world = staged(options, nodes)
    const names = faultsOfAll.filter(() => random.chance(2, 3))
    const faults = drawFaults(random, { timing: world.timing, lengthMs: world.faultMs }, names)
    const clients = options.clients.slice(0, 3)
    return { ...world, inMemory: inMemory.map(({ name }) => name), faults, clients }
  },
  run: runWithoutFaults,
}
