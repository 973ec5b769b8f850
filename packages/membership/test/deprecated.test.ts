import { createMembership } from '@holdfast/membership'
import { createRandom } from '@holdfast/primitives'
import { expect, it } from 'vitest'

it('a machine has `describe`, `health`, and views with a `settled` that is not stored', () => {
  const self = { node: 'a', incarnation: '00000000000000aa', address: 'x', votes: 1 }
  const options = { cluster: 'test', self, genesis: [{ node: 'a', votes: 1 }], seeds: [] }
  const machine = createMembership({ ...options, random: createRandom('deprecated') })
  const settled = []
  let now = 0
  for (; now < 30_000 && !machine.mayTakeOver(now); now += 50) {
    machine.handle({ kind: 'tick' }, now)
    for (const { kind, write, view } of machine.drain()) {
      if (kind === 'store') machine.handle({ kind: 'stored', write }, now)
      if (kind === 'installed') settled.push(view.settled)
    }
  }
  expect([settled, machine.view.settled, machine.status(now).health]).toEqual([[0], 0, 0])
  expect(JSON.stringify(machine.view)).not.toContain('settled')
  expect(machine.describe(now)).toMatch(
    /^a\/0+aa member leader epoch 1 .* ms\n {2}a#1 votes 1 self$/,
  )
})
