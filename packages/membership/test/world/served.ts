import type { World } from './world.ts'

/** True while exactly these nodes are the members of an active view in which all of them may act. */
export function isServedBy(world: World, names: readonly string[]): boolean {
  return names.every((node) => {
    const process = world.hosts.get(node)?.process
    if (process === undefined || process.ended !== undefined) return false
    const members = process.machine.view?.members.map((member) => member.node)
    return world.mayTakeOver(process) && members?.join() === [...names].sort().join()
  })
}
