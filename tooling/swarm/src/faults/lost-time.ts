import type { Millis } from '@holdfast/primitives'
import type { WorldNode } from '../base/world-node.ts'
import type { Fault } from './fault.ts'

/** The time that each node has lost since its driver last noticed a loss. */
const unnoticed = new WeakMap<WorldNode, Millis>()

/**
 * The monotonic clock of a node stands still for a moment, as when a hypervisor moves the machine. The driver
 * notices a loss that is longer than the guard of the leases, also as the sum of several short ones.
 */
export const lostTime: Fault = (world, random) => {
  const { guardMs } = world.options.timing
  const running = world.nodes.filter((node) => node.state === 'running')
  if (guardMs < 1 || running.length === 0) return undefined
  const node = random.pick(running)
  const lostMs = (guardMs * (1 + random.below(1_200))) / 1_000
  const wakeUp = (): void => {
    if (node.state !== 'suspended') return
    const total = (unnoticed.get(node) ?? 0) + lostMs
    const isNoticed = total > guardMs
    unnoticed.set(node, isNoticed ? 0 : total)
    node.resume(isNoticed ? { first: { kind: 'clock-jumped' } } : {})
  }
  node.suspend()
  world.simulation.after(lostMs, wakeUp)
  return wakeUp
}
