/** Logs each time that a node is away, until it may act again. */
import type { Millis } from '@holdfast/primitives'
import type { WorldNode } from '../base/world-node.ts'
import type { World } from '../world/world.ts'
import { canDoWithout, isSound } from './tolerances.ts'

const POLL_MS: Millis = 20

/** For each node that is away, the conditions that must all hold before it can be back. */
const away = new WeakMap<WorldNode, (() => boolean)[]>()

/** Lets the node shut down gracefully. The world then starts it again. */
export function restartGracefully(world: World, node: WorldNode): void {
  const { incarnation } = node
  logAbsence(world, node, 'graceful', () => node.incarnation !== incarnation)
  node.give({ kind: 'leave' })
}

export function logAbsence(
  world: World,
  node: WorldNode,
  kind: 'graceful' | 'one-node',
  isOver: () => boolean,
): void {
  const known = away.get(node)
  away.set(node, [...(known ?? []), isOver])
  if (known !== undefined) return
  const fault = { kind: canDoWithout(world, node) ? kind : 'severe', node: node.name } as const
  const end = world.faultLog.add(fault)
  const isBack = (): boolean => isSound(node) && away.get(node)?.every((holds) => holds()) === true
  poll(world, isBack, () => {
    away.delete(node)
    end()
  })
}

/** For a script: logs each node that stops running, whatever the script has done to it. */
export function watchNodes(world: World, isOver: () => boolean): void {
  const note = (node: WorldNode): void => {
    if (!isOver() && !away.has(node)) logAbsence(world, node, 'one-node', () => true)
  }
  world.onNodeEnd = note
  poll(world, () => {
    for (const node of world.nodes) if (node.starts > 0 && node.state !== 'running') note(node)
    return isOver()
  })
}

export function poll(world: World, isDone: () => boolean, then?: () => void): void {
  world.simulation.after(POLL_MS, () => (isDone() ? then?.() : poll(world, isDone, then)))
}
