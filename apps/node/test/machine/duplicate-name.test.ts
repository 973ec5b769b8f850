import { TIMING_DEFAULT } from '@holdfast/membership'
import { createRandom } from '@holdfast/primitives'
import { expect, test } from 'vitest'
import { createNodeMachine } from '../../src/machine/index.ts'
import { MachineCluster } from './cluster.ts'

test('a second process with the name of a member is found, and both addresses are named', () => {
  const cluster = new MachineCluster(['a', 'b', 'c'])
  cluster.runUntil(() => cluster.at('a', 'activated', 1) !== undefined)
  const self = { node: 'b', incarnation: '0123456789abcdef', address: 'sim://duplicate', votes: 1 }
  const duplicate = createNodeMachine({
    membership: {
      cluster: 'test',
      self,
      genesis: [{ node: 'a', votes: 1 }],
      seeds: [{ node: 'a', address: 'sim://a' }],
      timing: TIMING_DEFAULT,
      random: createRandom('duplicate'),
    },
  })
  for (let turn = 0; turn < 100; turn += 1) {
    duplicate.handle({ kind: 'tick' }, cluster.now)
    for (const output of duplicate.drain()) {
      if (output.kind === 'store')
        duplicate.handle({ kind: 'stored', write: output.write }, cluster.now)
      if (output.kind === 'send' && output.to.node === 'a') {
        cluster.give('a', { kind: 'packet', from: self, packet: output.packet })
      }
    }
    cluster.run(100)
  }
  const facts = cluster.nodes.get('a')?.facts.map(({ fact }) => fact)
  expect(facts).toContainEqual({
    kind: 'duplicate-name',
    node: 'b',
    addresses: ['sim://b', 'sim://duplicate'],
  })
})
