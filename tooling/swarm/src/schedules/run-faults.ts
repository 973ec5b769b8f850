import { wakeUp } from '../faults/clock-faults.ts'
import { faults } from '../faults/faults.ts'
import { kindOfFault } from '../faults/tolerances.ts'
import type { FaultWindow } from '../world/options.ts'
import type { World } from '../world/world.ts'
import { findSchedule } from './schedules.ts'

/** Starts all faults of the world at their times. Returns a function that ends the faults that still last. */
export function runFaults(world: World): () => void {
  const running = new Set<() => void>()
  const begin = (window: FaultWindow): void => {
    const random = world.simulation.random(window.label)
    const kind = kindOfFault(world, window.name)
    const before = world.nodes.map(({ state }) => state)
    const heal = faults[window.name](world, random)
    if (heal === undefined) return
    const hit = world.nodes.filter(({ state }, at) => state !== before[at])
    const node = hit.length === 1 ? hit[0]?.name : undefined
    // A node that leaves is in the log until it is back.
    const endEntry = window.name === 'leave' ? undefined : world.faultLog.add({ kind, node })
    const end = (): void => {
      heal()
      endEntry?.()
    }
    world.counts.faults[window.name] = (world.counts.faults[window.name] ?? 0) + 1
    world.simulation.trace.add(world.simulation.now, 'fault', window.name, { for: window.lengthMs })
    running.add(end)
    world.simulation.after(window.lengthMs, () => {
      if (running.delete(end)) end()
    })
  }
  const { schedule } = world.options
  const script = schedule === undefined ? undefined : findSchedule(schedule)
  const endScript = script?.run(world, world.simulation.random(`schedule ${schedule}`))
  if (script === undefined || script.hasDrawnFaults) {
    for (const window of world.options.faults) {
      world.simulation.after(window.atMs, () => begin(window))
    }
  }
  return () => {
    endScript?.()
    for (const end of running) end()
    running.clear()
    for (const node of world.nodes) wakeUp(world, node)
  }
}
