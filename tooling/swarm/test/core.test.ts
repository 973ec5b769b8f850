import { expect, test } from 'vitest'
import { chooseCore } from '../src/faults/core.ts'

test.each([
  ['member', ['n1']],
  ['leaving', ['n1', 'n2']],
])('while the tie breaker is %s, and no view says so yet, the core is %j', (state, core) => {
  const genesis = ['n1', 'n2'].map((node) => ({ node, votes: 1 }))
  const nodes = genesis.map(({ node: name }) => ({
    name,
    starts: 1,
    disk: {},
    localNow: () => 0,
    machine: { status: () => ({ state: name === 'n1' ? state : 'member' }) },
  }))
  const random = { chance: () => true, pick: ([first]) => first }
  const world = {
    nodes,
    options: { genesis, tieBreaker: 'n1', nodes: [] },
    counts: { faults: {} },
    lastWrites: new Map(),
    newestView: () => undefined,
    simulation: { random: () => random },
  }
  expect(chooseCore(world).nodes.map(({ name }) => name)).toEqual(core)
})
