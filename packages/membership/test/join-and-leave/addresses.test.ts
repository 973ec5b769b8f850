import { createRandom } from '@holdfast/primitives'
import { expect, it } from 'vitest'
import { startByVoters } from '../../src/by-voters/start.ts'
import { destination, learnAddress } from '../../src/rules/state.ts'
import { viewOf } from '../world/lone-voter.ts'
import { started, type World } from '../world/world.ts'

/** Nodes that come back elsewhere; each has the present addresses of all in its list of peers. */
function stopped(): World {
  const world = started({ seed: 3 })
  for (const node of ['a', 'b', 'c']) world.crash(node)
  return world
}

function move(world: World, node: string): void {
  world.host(node).address = `new-${node}`
  world.host(node).listed = `new-${node}`
}

function meetMs(world: World, nodes: readonly string[]): number | undefined {
  const isMet = (): boolean => world.serves(...nodes)
  return world.runUntil(isMet, 20_000)
}

it('finds the others again when all addresses have changed at once', () => {
  const world = stopped()
  for (const node of ['a', 'b', 'c']) move(world, node)
  for (const node of ['a', 'b', 'c']) world.start(node)
  expect(meetMs(world, ['a', 'b', 'c'])).toBeLessThan(8000)
})

it('finds the other one of two that moved while the third is down', () => {
  const world = stopped()
  for (const node of ['a', 'b']) move(world, node)
  for (const node of ['a', 'b']) world.start(node)
  expect(meetMs(world, ['a', 'b'])).toBeLessThan(8000)
})

it('finds a node that moved by the record, when its own list is the old one', () => {
  const world = stopped()
  for (const node of ['a', 'b', 'c']) world.start(node)
  world.run(6000)
  world.crash('c')
  move(world, 'c')
  world.start('c')
  expect(meetMs(world, ['a', 'b', 'c'])).toBeDefined()
  for (const node of ['a', 'b', 'c']) world.crash(node)
  world.host('c').listed = 'addr-c'
  for (const node of ['a', 'c']) world.start(node)
  expect(meetMs(world, ['a', 'c'])).toBeLessThan(8000)
})

it('tries the address in the view, too, while a node is silent at the one that it last named', () => {
  const addressesTried = (suspectedAs?: 'members' | 'voters'): readonly string[] => {
    const state = startByVoters({ ...options, random: createRandom('addresses') }, 0)
    state.memory.view = viewOf(5)
    learnAddress(state, 'c', 'from a late message')
    if (suspectedAs !== undefined) state[suspectedAs].isSuspect = () => true
    return [0, 1].map((heartbeats) => {
      state.life.heartbeats = heartbeats
      return destination(state, 'c').address
    })
  }
  const self = { node: 'b', incarnation: 'b'.repeat(16), address: 'addr-b', votes: 1 }
  const options = { cluster: 'test', self, genesis: [], seeds: [] }
  expect(addressesTried()).toEqual(['from a late message', 'from a late message'])
  expect(addressesTried('members')).toEqual(['from a late message', 'addr-c'])
  expect(addressesTried('voters')).toEqual(['from a late message', 'addr-c'])
})
