import type { Random } from '@holdfast/primitives/internal'
import type { World } from '../world/world.ts'
import { broadcastCommand } from './admin-commands.ts'
import type { Fault } from './fault.ts'

/** How many times the operator checks that the node grants new locks again. */
const CHECKS = 20

/**
 * An operator drains a node for a while. The node may restart in that time. Nodes without a quorum refuse the
 * `resume` command, and a node that was partitioned may deliver the `drain` command late. So the operator
 * keeps checking the node for a while.
 */
export const drain: Fault = (world, random) => {
  const running = world.nodes.filter((node) => node.state === 'running')
  if (running.length < 2) return undefined
  return drainNode(world, random, random.pick(running).name)
}

/** Returns the function that ends the drain. */
export function drainNode(world: World, random: Random, name: string): () => void {
  const isDrained = (): boolean =>
    world.nodes
      .filter((node) => node.state === 'running')
      .flatMap(({ machine }) => machine?.view?.members ?? [])
      .some(({ node, drained }) => node === name && drained === true)
  const resume = (checksLeft: number): void => {
    if (isDrained()) broadcastCommand(world, random, `resume ${name}`)
    if (checksLeft > 0)
      world.simulation.after(world.options.timing.promiseMs, () => resume(checksLeft - 1))
  }
  broadcastCommand(world, random, `drain ${name}`)
  return () => resume(CHECKS)
}
