import { TIMING_DEFAULT } from '@holdfast/membership'
import { createRandom } from '@holdfast/primitives'
import { expect, test } from 'vitest'
import { createNodeMachine } from '../../src/machine/index.ts'
import { MachineCluster } from './cluster.ts'

test.each([
  ['a follower', 'b', 'a'],
  ['the leader', 'a', 'b'],
])('a member reports a second process with the name of %s', (_, name, asked) => {
  const cluster = new MachineCluster(['a', 'b', 'c'])
  cluster.runUntil(() => cluster.at('a', 'activated', 1) !== undefined)
  const self = { node: name, incarnation: '0123456789abcdef', address: 'sim://duplicate', votes: 1 }
  const duplicate = createNodeMachine({
    membership: {
      cluster: 'test',
      self,
      genesis: [{ node: asked, votes: 1 }],
      seeds: [{ node: asked, address: `sim://${asked}` }],
      timing: TIMING_DEFAULT,
      random: createRandom('duplicate'),
    },
  })
  for (let turn = 0; turn < 100; turn += 1) {
    duplicate.handle({ kind: 'tick' }, cluster.now)
    for (const output of duplicate.drain()) {
      if (output.kind === 'store')
        duplicate.handle({ kind: 'stored', write: output.write }, cluster.now)
      if (output.kind === 'send' && output.to.node === asked) {
        cluster.give(asked, { kind: 'packet', from: self, packet: output.packet })
      }
    }
    cluster.run(100)
  }
  const facts = cluster.nodes.get(asked)?.facts.map(({ fact }) => fact)
  expect(facts).toContainEqual({
    kind: 'duplicate-name',
    node: name,
    addresses: [`sim://${name}`, 'sim://duplicate'],
  })
})
