/** What an external fence changes about the death of a member. */
import { expect, test } from 'vitest'
import { World } from '../world/world.ts'

/** Three nodes of which `c` has just died, and the first call of the fence. */
function deathOfC(): {
  readonly world: World
  readonly answer: (answer: 'fenced' | 'failed') => void
  readonly calls: () => number
  readonly isActive: () => boolean
} {
  const options = { seed: 1, genesis: ['a', 'b', 'c'], fencing: true }
  const world = new World(options)
  for (const node of options.genesis) world.start(node)
  world.run(10_000)
  world.crash('c')
  const asked = () => world.processes.find((process) => process.fences.length > 0)
  world.runUntil(() => asked() !== undefined, 5_000)
  const leader = asked()
  const [ghost] = leader?.fences ?? []
  if (leader === undefined || ghost?.node !== 'c') throw new Error('nobody fences c')
  return {
    world,
    answer: (answer) => {
      const { node } = leader
      if (answer === 'failed') world.input(node, { kind: 'fence-failed', ...ghost })
      else world.input(node, { kind: 'fenced', ...ghost, withClients: false })
    },
    calls: () => leader.fences.length,
    isActive: () => leader.machine.activeEpoch === leader.machine.view?.epoch,
  }
}

test('a fence that stopped the node alone leaves its clients the time that they were promised', () => {
  const { world, answer, isActive } = deathOfC()
  answer('fenced')
  expect(isActive()).toBe(false)
  const waited = world.runUntil(isActive, 10_000)
  expect(waited).toBeGreaterThan(500)
})

test('what the node had is not given on before the fence has answered, however long it takes', () => {
  const { world, answer, isActive } = deathOfC()
  world.run(60_000)
  expect(isActive()).toBe(false)
  answer('fenced')
  expect(isActive()).toBe(true)
})

test('a fence that fails is called again, with pauses that grow', () => {
  const { world, answer, calls, isActive } = deathOfC()
  const pauses: number[] = []
  for (let turn = 1; turn <= 10; turn += 1) {
    answer('failed')
    pauses.push(Math.round(world.runUntil(() => calls() > turn, 40_000) ?? Number.NaN))
  }
  expect(pauses[1]).toBeGreaterThan(pauses[0] ?? Number.NaN)
  expect(pauses.at(-1)).toBeLessThan(31_000)
  expect(isActive()).toBe(false)
  answer('fenced')
  expect(isActive()).toBe(true)
  world.run(60_000)
  expect(calls()).toBe(11)
})
