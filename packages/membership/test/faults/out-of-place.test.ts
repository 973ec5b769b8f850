import { describe, expect, it } from 'vitest'
import { type LoneVoter, viewOf } from '../world/lone-voter.ts'
import { introduction, next, nobody, own, roles } from '../world/roles.ts'

/**
 * Networks repeat messages, and bring them late: from another epoch, a preempted ballot, an earlier
 * start of a node, or a disk that votes no more. Such a message may tell that its sender lives, and
 * nothing else. So two equal voters, of which one hears it and the other only a heartbeat, must do
 * the same for ever after.
 */
function stateAfter(voter: LoneVoter, from: string, body: object, envelope: object): unknown {
  const answers = voter.hear(from, body, envelope)
  const { machine, disk, now } = voter
  return { answers, disk, status: machine.status(now), leaseMs: machine.leaseRemaining(now) }
}

/** Shows what is hidden: a promise tells what the voter has accepted, and whom it supports. */
function futureOf(voter: LoneVoter): unknown {
  const orders = voter.pass(4000)
  return [orders, voter.hear('c', { kind: 'prepare', ballot: { round: 99, node: 'c' } })]
}

const high = { round: 20, node: 'a' }
const accepted = { kind: 'accepted', ballot: own, outstanding: nobody }
const promise = { kind: 'promise', ballot: own, outstanding: nobody, introduction }
const granted = { kind: 'pre-vote-granted', ballot: own }

type Case = readonly [why: string, from: string, body: object, envelope?: object]

const otherEpochs: readonly Case[] = [
  { kind: 'prepare', ballot: high },
  { kind: 'propose', ballot: high, view: next },
  { kind: 'pre-vote', ballot: high },
  { kind: 'preempted', promised: { round: 1, node: 'a' } },
  { kind: 'nominate' },
  {
    kind: 'heartbeat',
    sequence: 1,
    active: 4,
    leading: high,
    suspects: ['c'],
    lateness: 0,
  },
  { kind: 'notes', number: 1, notes: ['late'] },
  { kind: 'orders', orders: ['voters 1'] },
  accepted,
  promise,
  granted,
].flatMap((body) => [
  [`${body.kind} of the epoch before`, 'a', body, { epoch: 4 }],
  [`${body.kind} of the epoch after`, 'a', body, { epoch: 6 }],
])

const everywhere: readonly Case[] = [
  ...otherEpochs,
  ['a ballot of somebody else in `prepare`', 'c', { kind: 'prepare', ballot: high }],
  ['a ballot of somebody else in `propose`', 'c', { kind: 'propose', ballot: high, view: next }],
  ['a view that skips an epoch', 'a', { kind: 'propose', ballot: high, view: viewOf(7) }],
  ['the present view once more', 'a', { kind: 'propose', ballot: high, view: viewOf(5) }],
  ['an old commit', 'a', { kind: 'commit', ballot: high, view: viewOf(4) }],
  ['an old view', 'a', { kind: 'view', view: viewOf(4), active: 4 }],
  ['a commit of somebody else', 'c', { kind: 'commit', ballot: high, view: viewOf(5) }],
  ['a view with a later active epoch', 'a', { kind: 'view', view: viewOf(5), active: 9 }],
  ['the news that an old epoch is active', 'a', { kind: 'activate', active: 4 }],
  ['an epoch that cannot be active yet', 'a', { kind: 'activate', active: 9 }],
  ['`installed` of an old epoch', 'a', { kind: 'installed', installed: 4 }],
  ['a ballot that was never asked about', 'a', { ...granted, ballot: { round: 3, node: 'b' } }],
  ['a promise of an old ballot', 'a', { ...promise, ballot: { round: 3, node: 'b' } }],
  ['an acceptance of an old ballot', 'a', { ...accepted, ballot: { round: 3, node: 'b' } }],
  ['an acceptance of a replaced disk', 'a', accepted, { storageId: 'disk-old' }],
  ['a grant of a replaced disk', 'a', granted, { storageId: 'disk-old' }],
  ['a promise of a stranger', 'd', promise],
  ['an acceptance of a stranger', 'd', accepted],
  ['a grant of a stranger', 'd', granted],
  [
    'support for an earlier life',
    'a',
    { kind: 'support', supported: '1'.repeat(16), echo: 2, active: 5 },
  ],
  [
    'support for a heartbeat never sent',
    'a',
    { kind: 'support', supported: '00000000000000bb', echo: 999, active: 5 },
  ],
  ['notes of an earlier life', 'a', { kind: 'notes', number: 1, notes: ['late'] }, { life: 1 }],
  ['orders of an earlier life', 'a', { kind: 'orders', orders: ['voters 1'] }, { life: 1 }],
  [
    'the goodbye of an earlier life',
    'a',
    { kind: 'leave', stage: 'goodbye', permanent: true },
    { life: 1 },
  ],
]

const only: Readonly<Record<keyof typeof roles, readonly Case[]>> = {
  follower: [
    ['a grant', 'a', granted],
    ['a promise', 'a', promise],
    ['a promise of a replaced disk', 'a', promise, { storageId: 'disk-old' }],
    ['an acceptance', 'a', accepted],
  ],
  'pre-candidate': [
    ['a promise', 'a', promise],
    ['a promise of a replaced disk', 'a', promise, { storageId: 'disk-old' }],
    ['an acceptance', 'a', accepted],
  ],
  candidate: [
    ['a second grant', 'c', granted],
    ['an acceptance', 'a', accepted],
  ],
  leader: [
    ['a second promise', 'c', promise],
    ['a grant', 'a', granted],
    ['an acceptance without a proposal', 'a', accepted],
    ['a question for votes', 'a', { kind: 'pre-vote', ballot: high }],
    ['the wish that it leads', 'a', { kind: 'nominate' }],
  ],
  proposer: [['a promise', 'a', promise]],
}

describe('a message out of place says no more than that its sender lives', () => {
  for (const [role, create] of Object.entries(roles)) {
    it(`to a ${role}`, () => {
      const [voter, control] = [create(), create()]
      const cases = [...everywhere, ...only[role as keyof typeof roles]]
      for (const [why, from, body, envelope = {}] of cases) {
        const expected = stateAfter(control, from, { kind: 'heard' }, envelope)
        expect(stateAfter(voter, from, body, envelope), why).toEqual(expected)
      }
      expect(futureOf(voter)).toEqual(futureOf(control))
    })
  }
})
