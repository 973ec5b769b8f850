/** Actions of operators and their tools, other than to stop and start a node. */

import { votersShrink } from './admin-commands.ts'
import type { Fault } from './fault.ts'
import { mayLoseDisk } from './lose-disk.ts'

/** The process of a node dies soon after each start, and a supervisor starts it again each time. */
export const crashLoop: Fault = (world, random) => {
  const node = random.pick(world.nodes)
  const { promiseMs } = world.options.timing
  const lifeMs = random.pick([0.1, 0.4, 1]) * promiseMs
  let isOver = false
  const turn = (): void => {
    if (isOver) return
    if (node.state === 'down') node.start()
    else if (node.state === 'running') node.crash()
    world.simulation.after(lifeMs, turn)
  }
  turn()
  return () => {
    isOver = true
    node.start()
  }
}

/** A node leaves the cluster with its vote, and is started again later. */
export const retire: Fault = (world, random) => {
  const running = world.nodes.filter((node) => node.state === 'running')
  if (running.length < 2) return undefined
  const leaver = random.pick(running)
  leaver.give({ kind: 'leave', permanent: true })
  votersShrink(world)
  return () => undefined
}

/**
 * A machine is lost with its disk, and a new one with a new name replaces it. Sometimes the old machine is
 * repaired and started as well.
 */
export const replace: Fault = (world, random) => {
  const spare = world.nodes.find(({ starts }) => starts === 0)
  const running = world.nodes.filter((node) => node.state === 'running')
  const replaceable = running.filter((node) => mayLoseDisk(world, node))
  if (spare === undefined || replaceable.length === 0) return undefined
  const node = random.pick(replaceable)
  node.crash()
  node.disk.record = undefined
  world.simulation.after(random.below(world.options.timing.promiseMs), () => spare.start())
  return random.chance(1, 2) ? () => node.start() : () => undefined
}

/**
 * One node comes back at another address, or all nodes do, as after a power failure. No member dials a node
 * that is still waiting to join, so the operator restarts such a node with the new addresses.
 */
export const move: Fault = (world, random) => {
  const nodes = random.chance(1, 3) ? world.nodes : [random.pick(world.nodes)]
  for (const node of nodes) {
    node.crash()
    world.addresses.move(node.name)
  }
  const { promiseMs } = world.options.timing
  for (const node of nodes) {
    if (node.starts > 0) world.simulation.after(random.below(promiseMs), () => node.start())
  }
  return () => {
    for (const node of world.nodes) {
      if (node.machine === undefined || node.machine.view !== undefined) continue
      node.crash()
      node.start()
    }
  }
}
