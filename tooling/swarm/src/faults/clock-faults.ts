/** Faults of the nodes' clocks. The production clock guard decides what a node detects of them. */
import { createClockGuard } from '@holdfast/driver'
import type { ClockGuard } from '@holdfast/driver/internal'
import { drawStepMs, MachineClocks } from '../base/machine-clocks.ts'
import type { WorldNode } from '../base/world-node.ts'
import type { World } from '../world/world.ts'
import type { Fault } from './fault.ts'

interface GuardedClocks {
  readonly clocks: MachineClocks
  readonly guard: ClockGuard
}

const machines = new WeakMap<WorldNode, GuardedClocks>()

export function clocksOf(world: World, node: WorldNode): GuardedClocks {
  const known = machines.get(node)
  if (known !== undefined) return known
  const clocks = new MachineClocks(() => node.localNow())
  const made = { clocks, guard: createClockGuard(clocks, world.options.timing.guardMs) }
  machines.set(node, made)
  return made
}

/**
 * Ends a pause or a suspend. As with the real driver, the node is notified of a clock jump before any other
 * input.
 */
export function wakeUp(world: World, node: WorldNode, tick: 'before' | 'behind' = 'before'): void {
  const { clocks, guard } = clocksOf(world, node)
  if (node.state === 'suspended')
    clocks.sleptMs += Math.max(0, node.clock.local(world.simulation.now) - node.localNow())
  const lostMs = guard.check()
  node.resume(lostMs === undefined ? { tick } : { tick, first: { kind: 'clock-jumped', lostMs } })
}

/** The monotonic clock stops briefly, as in the live migration of a VM. The clock guard may miss that. */
export const lostTime: Fault = (world, random) => {
  const { guardMs } = world.options.timing
  const running = world.nodes.filter((node) => node.state === 'running')
  if (guardMs < 1 || running.length === 0) return undefined
  const node = random.pick(running)
  const end = (): void => {
    if (node.state === 'suspended') wakeUp(world, node)
  }
  node.suspend()
  world.simulation.after((guardMs * (1 + random.below(1_200))) / 1_000, end)
  return end
}

/** A forward step looks like a suspend, but no time has passed for the other machines. */
export const clockStep: Fault = (world, random) => {
  const node = random.pick(world.nodes)
  if (node.state !== 'running') return undefined
  clocksOf(world, node).clocks.steppedMs += drawStepMs(random, world.options.timing.promiseMs)
  node.pause()
  wakeUp(world, node)
  return () => undefined
}
