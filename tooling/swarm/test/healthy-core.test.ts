import { expect, test } from 'vitest'
import { chooseCore } from '../src/faults/healthy-core.ts'

const genesis = ['n1', 'n2'].map((node) => ({ node, votes: 1 }))

/** The core of two founders, of which n1 breaks ties. */
function coreOf(stateOfFirst: string, view?: object): string[] {
  const nodes = genesis.map(({ node: name }) => ({
    name,
    starts: 1,
    disk: {},
    localNow: () => 0,
    machine: { status: () => ({ state: name === 'n1' ? stateOfFirst : 'member' }) },
  }))
  const random = { chance: () => true, pick: ([first]) => first }
  const world = {
    nodes,
    options: { genesis, tieBreaker: 'n1', nodes: [] },
    counts: { faults: {} },
    lastWrites: new Map(),
    newestView: () => view,
    simulation: { random: () => random },
  }
  return chooseCore(world).nodes.map(({ name }) => name)
}

test('the tie breaker is a core by itself', () => {
  expect(coreOf('member', { members: genesis, voters: genesis })).toEqual(['n1'])
})

test('the core is all nodes while one leaves, although no view says so yet', () => {
  expect(coreOf('leaving', { members: genesis, voters: genesis })).toEqual(['n1', 'n2'])
})

test('the core is all nodes while a member may get its vote back from a witness', () => {
  const [witness, member] = genesis
  expect(coreOf('member', { members: [member], voters: [witness] })).toEqual(['n1', 'n2'])
})
