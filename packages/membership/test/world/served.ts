import { expect } from 'vitest'
import { found, type World, type WorldOptions } from './world.ts'

/** True while exactly these nodes are the members of an active view in which all of them may act. */
export function isServedBy(world: World, names: readonly string[]): boolean {
  return names.every((node) => {
    const process = world.hosts.get(node)?.process
    if (process === undefined || process.ended !== undefined) return false
    const members = process.machine.view?.members.map((member) => member.node)
    return world.mayTakeOver(process) && members?.join() === [...names].sort().join()
  })
}

/** Runs until exactly these nodes serve, and returns how long that took. */
export function waitFor(world: World, names: readonly string[], limitMs = 20_000): number {
  const tookMs = world.runUntil(() => isServedBy(world, names), limitMs)
  expect(tookMs, `${names} should be active`).toBeDefined()
  return tookMs ?? 0
}

/** A founded cluster at rest, past the first full wait. */
export function running(options: Partial<WorldOptions> = {}): World {
  const world = found(options)
  const isMember = (node: string): boolean => options.hosts?.[node]?.joinAs !== 'witness'
  waitFor(world, world.options.genesis.filter(isMember), 10_000)
  world.run(4000)
  return world
}
