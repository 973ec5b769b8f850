/**
 * The phases of a world: warm-up, faults, a healthy core that must grant locks while the rest is broken,
 * repair, and cleanup. Endless random faults would hide a livelock, so liveness is required only after the
 * faults have stopped.
 */

import { breakTheRest, type Core, chooseCore } from '../faults/healthy-core.ts'
import { runFaults } from '../schedules/run-faults.ts'
import {
  leftBehind,
  leftInTables,
  missingCompletion,
  missingRecovery,
  missingView,
} from '../world/conditions.ts'
import { within } from '../world/within.ts'
import type { World } from '../world/world.ts'
import { adoptOrphans } from './adopter.ts'
import { probeService } from './service-probe.ts'

export function runPhases(world: World): void {
  const { options, simulation } = world
  simulation.run(options.warmUpMs)
  const endFaults = runFaults(world)
  simulation.run(simulation.now + options.faultMs)
  endFaults()
  runCoreOnly(world)
  heal(world)
  emptyTables(world)
  world.inspect()
}

/** Runs a quorum that lives and is connected, while everything else stays broken. */
function runCoreOnly(world: World): void {
  const core: Core = chooseCore(world)
  const repair = breakTheRest(world, core)
  expectView(world, core, 'the core that is left')
  world.simulation.run(world.simulation.now + world.options.coreMs)
  expectView(world, core, 'the core that is left, a while later')
  repair()
}

function heal(world: World): void {
  const everybody: Core = { nodes: world.nodes, isAll: true }
  for (const node of world.nodes) node.start()
  world.reconnectPeers()
  expectView(world, everybody, 'all nodes, healed')
  probeService(world)
}

function expectView(world: World, core: Core, who: string): void {
  const { boundMs } = world.options
  const end = world.simulation.now + boundMs
  let busy = core.nodes
  const missing = (): string | undefined => {
    const what = missingView(world, core.nodes, core.withHungDisk) ?? missingRecovery(core.nodes)
    return what && `${who}: ${what}`
  }
  const missingUnlessBusy = (): string | undefined => {
    busy = busy.filter(({ machine }) => machine?.recovery.isBusy())
    const wasBusyThroughout = world.simulation.now >= end && busy.length > 0
    return world.isExempt('backlog-of-views', { wasBusyThroughout }) ? undefined : missing()
  }
  within(world, { checker: 'service-returns', boundMs, missing: missingUnlessBusy })
  within(world, { checker: 'service-returns', boundMs, missing })
}

/** Stops all new requests and unlocks all locks, until the tables are empty. */
function emptyTables(world: World): void {
  const { workingClients, options } = world
  for (const { workload } of workingClients) workload.settle()
  const endAdoptions = adoptOrphans(world)
  const boundMs = options.boundMs + 4 * options.workload.holdMs
  within(world, { checker: 'no-lost-waiter', boundMs, missing: () => missingCompletion(world) })
  world.closeSessions()
  within(world, { checker: 'no-lock-left', boundMs, missing: () => leftBehind(world.nodes) })
  endAdoptions()
  within(world, { checker: 'no-lock-left', boundMs, missing: () => leftInTables(world.nodes) })
}
