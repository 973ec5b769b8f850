import { type MembershipOptions, TIMING_DEFAULT } from '@holdfast/membership'
import { createRandom } from '@holdfast/primitives'
import { expect, it } from 'vitest'
import { bootstrapFingerprint } from '../../src/by-voters/voter-state.ts'
import { processOf } from '../world/lone-voter.ts'

const options: MembershipOptions = {
  cluster: 'test',
  self: { ...processOf('a'), address: 'addr-a', votes: 1 },
  genesis: ['a', 'b', 'c'].map((node) => ({ node, votes: 1 })),
  seeds: [],
  random: createRandom('first voters'),
}
const [a, b, c] = options.genesis
if (a === undefined || b === undefined || c === undefined) throw new Error('there are three')

it.each<readonly [what: string, fits: boolean, change: Partial<MembershipOptions>]>([
  ['another order of the nodes', true, { genesis: [c, a, b] }],
  ['other peers to dial', true, { seeds: [{ node: 'd', address: 'addr-d' }] }],
  ['another name of the cluster', false, { cluster: 'other' }],
  ['a node less', false, { genesis: [a, b] }],
  ['another node', false, { genesis: [a, b, { ...c, node: 'd' }] }],
  ['more votes for a node', false, { genesis: [a, b, { ...c, votes: 2 }] }],
  ['a tie breaker', false, { tieBreaker: 'a' }],
  ['another limit of voters', false, { votersMax: 3 }],
  ['another timing', false, { timing: { ...TIMING_DEFAULT, promiseMs: 9_000 } }],
])('first voters that were started with %s found a cluster together: %s', (_, fits, change) => {
  const [own, other] = [options, { ...options, ...change }].map((each) =>
    bootstrapFingerprint(each).split('-'),
  )
  // Each half depends on all options, so that chance makes no two clusters equal.
  expect([own?.[0] === other?.[0], own?.[1] === other?.[1]]).toEqual([fits, fits])
})
