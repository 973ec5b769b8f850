import { createRandom } from '@holdfast/primitives'
import type { FaultName } from '../../base/fault-names.ts'
import { drawFaults } from '../../faults/draw-faults.ts'
import { runWithoutFaults, type Schedule } from '../script/schedule.ts'

const changes: readonly FaultName[] = [
  'remove',
  'retire',
  'replace',
  'leave',
  'move',
  'change-voters',
  'change-tie-breaker',
  'lost-disk',
  'crash',
]

/**
 * Years of an operator's work in seconds: each change of the voters races with the next one, or with a lost
 * disk. The operator follows the guide, and starts a node that has lost its disk with `join`.
 */
export const busyOperator: Schedule = {
  name: 'busy-operator',
  hasDrawnFaults: true,
  prepare(options) {
    const random = createRandom(`${options.seed}/operator`)
    const faultMs = 2 * options.faultMs
    const names = changes.filter(() => random.chance(2, 3))
    const faults = drawFaults(random, { timing: options.timing, lengthMs: faultMs }, names)
    return { ...options, faults, faultMs, joinsLater: true, clients: options.clients.slice(0, 2) }
  },
  run: runWithoutFaults,
}
