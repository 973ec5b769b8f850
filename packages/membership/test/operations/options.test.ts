import { createMembership, type MembershipOptions, TIMING_DEFAULT } from '@holdfast/membership'
import { createRandom } from '@holdfast/primitives'
import { describe, expect, it } from 'vitest'
import { viewOf } from '../world/lone-voter.ts'

const self = { node: 'a', incarnation: '00000000000000aa', address: 'x', votes: 1 }
const genesis = [
  { node: 'a', votes: 1 },
  { node: 'b', votes: 1 },
]

/** Why a node does not start with these options; `undefined` when it does. */
function errorOf(change: Partial<MembershipOptions>): string | undefined {
  const random = createRandom('options')
  const machine = createMembership({ cluster: 'test', self, genesis, seeds: [], random, ...change })
  machine.handle({ kind: 'tick' }, 0)
  return machine.drain().find((output) => output.kind === 'halted')?.reason
}

it('a machine starts with its first input, and refuses an instant before the last one', () => {
  const random = createRandom('options')
  const machine = createMembership({ cluster: 'test', self, genesis, seeds: [], random })
  expect(machine.status(0).seat).toBe('outside')
  expect(machine.explainQuorum().voters.map(({ address }) => address)).toEqual(['x', 'b'])
  machine.handle({ kind: 'tick' }, 5)
  machine.handle({ kind: 'tick' }, 5)
  expect(() => machine.handle({ kind: 'tick' }, 4)).toThrow(
    'instants given to a machine do not fall',
  )
})

it('a process that has no first voters to count misses no quorum before it has joined', () => {
  const random = createRandom('options')
  const machine = createMembership({ cluster: 'test', self, genesis: [], seeds: [], random })
  for (const now of [0, 500, 1000]) machine.handle({ kind: 'tick' }, now)
  expect(machine.drain().filter(({ kind }) => kind === 'observed')).toEqual([])
})

describe('a node halts and says what is wrong', () => {
  const rows: readonly (readonly [string, Partial<MembershipOptions>])[] = [
    ['a name is twice among the first voters', { genesis: [...genesis, ...genesis] }],
    [
      'a first voter needs a vote; to run this node without one, start it with `join`',
      { self: { ...self, votes: 0 } },
    ],
    [
      'every first voter needs at least one vote',
      { genesis: [...genesis, { node: 'c', votes: 0 }] },
    ],
    ['the tie breaker is none of the first voters', { tieBreaker: 'c' }],
    [
      'a witness without votes has no purpose',
      { genesis: [], joinAs: 'witness', self: { ...self, votes: 0 } },
    ],
    ['the weight must be a whole number from 0 to 10, not 11', { self: { ...self, weight: 11 } }],
    ['the weight must be a whole number from 0 to 10, not 0.5', { self: { ...self, weight: 0.5 } }],
    [`founded must be a whole number from 0 to ${2 ** 34}, not -1`, { founded: -1 }],
    ['votersMax must be a whole number from 1 to 32, not 0', { votersMax: 0 }],
    ['votersMax must be a whole number from 1 to 32, not 33', { votersMax: 33 }],
    ['suspectMs must be below promiseMs', { timing: { ...TIMING_DEFAULT, suspectMs: 3000 } }],
  ]
  for (const [reason, change] of rows) {
    it(reason, () => expect(errorOf(change)).toBe(`a/${self.incarnation}: ${reason}`))
  }

  it('its data folder belongs to another cluster than its peers', () => {
    const disk = { format: 1, cluster: 'test', node: 'a', storageId: 'disk' }
    const peers = ['x', 'y'].map((node) => ({ node, address: node }))
    const start = { genesis: [], seeds: peers, record: { ...disk, view: viewOf(5) } }
    expect(errorOf(start)).toBe(
      `a/${self.incarnation}: its data folder belongs to a cluster of a, b, c, which knows none of ` +
        'its peers x, y. To make it part of their cluster, or to found one with them, start it with ' +
        'an empty data folder. To continue with the cluster of this folder, start it without peers',
    )
    for (const seeds of [[], [...peers, { node: 'c', address: 'c' }]]) {
      expect(errorOf({ ...start, seeds })).toBeUndefined()
    }
  })

  it('all at once', () => {
    const fault = errorOf({ votersMax: 0, tieBreaker: 'c' })
    expect(fault).toContain('not 0; the tie breaker is none of the first voters')
  })
})

describe('a node starts', () => {
  it.each<Partial<MembershipOptions>>([
    {},
    { self: { ...self, weight: 0 }, founded: 0, votersMax: 1, tieBreaker: 'b' },
    { self: { ...self, weight: 10 }, founded: 2 ** 34, votersMax: 32, timing: TIMING_DEFAULT },
    { genesis: [], tieBreaker: 'c', self: { ...self, votes: 0 } },
    { genesis: [], joinAs: 'witness' },
  ])('with options at their limits', (change) => expect(errorOf(change)).toBeUndefined())
})
