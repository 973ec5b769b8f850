import { TIMING_DEFAULT } from '@holdfast/membership'
import { describe, expect, it } from 'vitest'
import { electionWaitMs } from '../../src/by-voters/leader-contact.ts'
import { remember, toReply } from '../../src/by-voters/paxos/proposer.ts'
import type { Reply } from '../../src/by-voters/voter-state.ts'
import { compareBallots } from '../../src/model/ballot.ts'
import {
  ballotIn,
  createLoneVoter,
  type LoneVoter,
  processOf,
  said,
  sentTo,
  viewOf,
  wakesIn,
} from '../world/lone-voter.ts'
import { membersWith } from '../world/reports.ts'
import { introduction, joining, next, nobody, own, roles } from '../world/roles.ts'

/** Time goes by until the voter asks for votes; returns its ballot. */
function ballotOf(voter: LoneVoter): object {
  for (let waited = 0; waited < 400; waited += 1) {
    const ballot = ballotIn(voter.pass(10))
    if (ballot !== undefined) return ballot
  }
  throw new Error('the voter never asked')
}

const leading = (round: number) => ({
  kind: 'heartbeat',
  sequence: 1,
  active: 5,
  leading: { round, node: 'c' },
  suspects: [],
  lateness: 0,
})

describe('a question whether somebody may stand', () => {
  const question = { kind: 'pre-vote', ballot: { round: 20, node: 'a' } }

  it('is refused for as long as an election takes after a sign of the leader', () => {
    const voter = createLoneVoter()
    voter.hear('c', leading(9))
    voter.pass(1499)
    expect(said(voter.hear('a', question))).toEqual([])
    voter.pass(1)
    expect(sentTo(voter.hear('a', question), 'pre-vote-granted')).toEqual(['a'])
  })

  it('is granted to the leader itself, which may have lost its lead', () => {
    const voter = createLoneVoter()
    voter.hear('c', leading(9))
    const own = { ...question, ballot: { round: 20, node: 'c' } }
    expect(sentTo(voter.hear('c', own), 'pre-vote-granted')).toEqual(['c'])
  })

  it('is refused to a second process with the name of a member, while that one is heard', () => {
    const isGranted = (prepare: (voter: LoneVoter) => unknown): boolean => {
      const voter = createLoneVoter()
      voter.passAlone(10)
      prepare(voter)
      const message = { cluster: 'test', clusterId: 'x', epoch: 5, address: '', ...question }
      voter.machine.handle({ kind: 'received', from: processOf('a', 1), message }, voter.now)
      return sentTo(voter.machine.drain(), 'pre-vote-granted').length > 0
    }
    expect(isGranted((voter) => voter.hear('a', { kind: 'heard' }))).toBe(false)
    expect(isGranted((voter) => [voter.hear('a', { kind: 'heard' }), voter.passAlone(1600)])).toBe(
      true,
    )
    expect(isGranted(() => undefined)).toBe(true)
  })

  it('is refused by whoever leads, however long ago it was elected', () => {
    const voter = roles.leader()
    voter.pass(5000)
    expect(said(voter.hear('a', question))).toEqual([])
    expect(voter.role).toBe('leader')
  })

  it('needs a ballot above the promised one, not the same', () => {
    const voter = createLoneVoter()
    const promised = { round: 7, node: 'b' }
    const answers = voter.hear('a', { ...question, ballot: promised })
    expect(said(answers)).toEqual([['a', { kind: 'preempted', promised }]])
  })
})

describe('a ballot', () => {
  it('differs between two processes of one name', () => {
    const [none, first, second] = [{}, { incarnation: '1' }, { incarnation: '2' }].map((more) => ({
      round: 1,
      node: 'a',
      ...more,
    }))
    const pairs = [
      [none, first],
      [first, second],
      [second, first],
      [first, first],
      [first, none],
      [none, none],
    ] as const
    expect(pairs.map(([a, b]) => compareBallots(a, b))).toEqual([-1, -1, 1, 0, 1, 0])
    expect(ballotOf(createLoneVoter())).toMatchObject(processOf('b'))
  })

  it('is above none, those of earlier rounds, and that of an earlier name in its round', () => {
    const rising = [
      undefined,
      { round: 1, node: 'b' },
      { round: 2, node: 'a' },
      own,
      { round: 8, node: 'c' },
    ]
    for (const [place, ballot] of rising.entries()) {
      const signs = rising.map((other) => Math.sign(compareBallots(ballot, other)))
      expect(signs).toEqual(rising.map((_, other) => Math.sign(place - other)))
    }
  })

  it('is above every round that the voter has seen', () => {
    const seen = [
      { kind: 'preempted', promised: { round: 50, node: 'a' } },
      { kind: 'prepare', ballot: { round: 50, node: 'a' } },
      { ...leading(50), leading: { round: 50, node: 'a' } },
    ]
    for (const message of seen) {
      const voter = createLoneVoter()
      voter.hear('a', message)
      voter.hear('a', { kind: 'preempted', promised: { round: 3, node: 'a' } })
      expect(ballotOf(voter), message.kind).toEqual({ round: 51, ...processOf('b') })
    }
  })

  it('is not given up for the same one', () => {
    const voter = roles.candidate()
    voter.hear('a', { kind: 'preempted', promised: own })
    expect(voter.role).toBe('candidate')
  })

  it('is not given up for a higher one that a voter of an earlier view has promised', () => {
    for (const [epoch, role] of [
      [4, 'leader'],
      [5, 'follower'],
    ] as const) {
      const voter = roles.leader()
      voter.hear('a', { kind: 'preempted', promised: { round: 50, node: 'c' } }, { epoch })
      expect(voter.role).toBe(role)
    }
  })
})

describe('a voter that runs late itself', () => {
  it('waits longer for a leader', () => {
    const random = { below: () => 500 }
    const waitOf = (lateness: number): number =>
      electionWaitMs({ timing: TIMING_DEFAULT, random, condition: { lateness } } as never)
    expect([0, 2, 8].map(waitOf)).toEqual([2250, 3375, 6750])
  })
})

describe('a candidate', () => {
  it('goes on asking a voter for which another disk has answered', () => {
    const voter = roles.candidate()
    const promise = { kind: 'promise', ballot: own, outstanding: nobody, introduction }
    voter.hear('a', promise, { storageId: 'another disk' })
    expect(sentTo(voter.pass(100), 'prepare')).toEqual(['a', 'c'])
    voter.hear('a', promise)
    expect(voter.role).toBe('leader')
  })
})

describe('a voter that is told a view again and again', () => {
  it.each([
    ['stands when the teller votes no more and so cannot lead', ['b', 'c'], ['c']],
    ['waits for the teller when it votes', ['a', 'b', 'c'], []],
  ])('%s', (_, names, asked) => {
    const voter = createLoneVoter()
    const voters = viewOf(6).voters.filter(({ node }) => names.includes(node))
    const commit = { kind: 'commit', ballot: { round: 20, node: 'a' }, view: viewOf(6, { voters }) }
    const orders = Array.from({ length: 40 }, () => [
      ...voter.hear('a', commit),
      ...voter.pass(100),
    ]).flat()
    expect([...new Set(sentTo(orders, 'pre-vote'))]).toEqual(asked)
  })
})

describe('a new leader', () => {
  const promise = { kind: 'promise', outstanding: nobody, introduction }

  it('finishes the accepted view of the highest ballot, its own or that of another', () => {
    const other = viewOf(6, { reason: 'accepted by another' })
    for (const [round, expected] of [
      [19, next],
      [21, other],
    ] as const) {
      const voter = createLoneVoter()
      voter.hear('a', { kind: 'propose', ballot: { round: 20, node: 'a' }, view: next })
      const ballot = ballotOf(voter)
      voter.hear('c', { kind: 'pre-vote-granted', ballot })
      const accepted = { ballot: { round, node: 'c' }, view: other }
      const answers = said(voter.hear('c', { ...promise, ballot, accepted }))
      expect(answers).toEqual(
        ['a', 'c'].map((to) => [to, { kind: 'propose', ballot, view: expected }]),
      )
    }
  })

  it('brings a view to its activation that the leader before it left behind', () => {
    const voter = createLoneVoter()
    voter.hear('a', { kind: 'commit', ballot: { round: 20, node: 'a' }, view: next })
    const ballot = ballotOf(voter)
    voter.hear('c', { kind: 'pre-vote-granted', ballot })
    const answers = voter.hear('c', { ...promise, ballot })
    expect(sentTo(answers, 'commit')).toEqual(['a', 'c'])
    expect(sentTo(voter.pass(300), 'commit')).toEqual(['a', 'c', 'a', 'c', 'a', 'c'])
    voter.hear('a', { kind: 'installed', installed: 6 })
    expect(voter.machine.activeEpoch).toBe(5)
    voter.hear('c', { kind: 'installed', installed: 6 })
    expect(voter.machine.activeEpoch).toBe(6)
    expect(sentTo(voter.pass(300), 'commit')).toEqual([])
  })

  it('leaves a first view alone by which substitutes would have replaced the cluster', () => {
    const voter = roles.candidate()
    const view = viewOf(1005, { clusterId: 'y', replaces: ['x'] })
    const accepted = { ballot: { round: 6, node: 'c' }, view }
    expect(sentTo(voter.hear('c', { ...promise, ballot: own, accepted }), 'propose')).toEqual([])
    expect(voter.role).toBe('leader')
  })

  it('hands the lead on when the view that it finishes takes its vote', () => {
    const voter = roles.candidate()
    const voters = viewOf(6).voters.filter(({ node }) => node !== 'b')
    const accepted = { ballot: { round: 6, node: 'c' }, view: viewOf(6, { voters }) }
    voter.hear('c', { ...promise, ballot: own, accepted })
    const orders = voter.hear('c', { kind: 'accepted', ballot: own, outstanding: nobody })
    expect(sentTo(orders, 'nominate')).toEqual(['a'])
    expect(voter.role).toBe('follower')
  })

  it('repeats its proposal until it is decided', () => {
    const voter = roles.leader()
    voter.pass(1000)
    voter.hear('d', joining)
    expect(sentTo(voter.pass(101), 'propose')).toEqual(['a', 'c'])
    expect(sentTo(voter.pass(300), 'propose')).toEqual(['a', 'c', 'a', 'c', 'a', 'c'])
  })
})

describe('a leader', () => {
  it('stops leading when it hears no quorum any more', () => {
    const voter = roles.leader()
    voter.passAlone(1400)
    expect(voter.role).toBe('leader')
    for (let ms = 0; ms < 1000 && voter.role === 'leader'; ms += 1) voter.passAlone(1)
    expect(voter.machine.status(voter.now)).toMatchObject({ role: 'follower', leader: undefined })
  })

  it('sleeps from heartbeat to heartbeat while it has nothing to ask', () => {
    const voter = roles.leader()
    voter.pass(1000)
    expect(wakesIn(voter, 1000)).toBeLessThan(6)
  })

  it('keeps the newest answers to a question, up to a limit', () => {
    const answer = toReply({ now: 1 } as never, processOf('a'), { kind: 'accepted' } as never)
    const answers: Reply[] = []
    for (let receivedAt = 0; receivedAt < 300; receivedAt += 1)
      remember(answers, { ...answer, receivedAt })
    expect([answers.length, answers[0]?.receivedAt, answers.at(-1)?.receivedAt]).toEqual([
      256, 44, 299,
    ])
  })
})

describe('a follower', () => {
  it('tells each change of its leader once, and takes nobody with an old ballot for a leader', () => {
    const voter = createLoneVoter()
    const orders = [9, 9, 9, 6].flatMap((round) =>
      voter.hear(round === 6 ? 'a' : 'c', leading(round)),
    )
    expect(voter.machine.status(voter.now).leader).toBe('c')
    const facts = [...orders, ...voter.passAlone(10_000)].flatMap((order) => {
      const { fact } = order as { fact?: { kind: string; leader?: string } }
      return fact?.kind === 'leader-changed' ? [fact.leader] : []
    })
    expect(facts).toEqual(['c', undefined])
  })

  it('stays with a leader that it hears, also when it hears no quorum', () => {
    const voter = createLoneVoter()
    voter.hear('a', { kind: 'view', view: membersWith({ a: 1, b: 1, c: 1, d: 1 }), active: 5 })
    for (let ms = 0; ms < 5000; ms += 500) {
      voter.hear('c', leading(9))
      voter.passAlone(500)
      expect(voter.machine.status(voter.now).leader).toBe('c')
    }
    expect(voter.machine.explainQuorum().isQuorate).toBe(false)
  })

  it('forgets its leader when a view comes without it, and only then', () => {
    for (const [names, leader] of [
      [['a', 'b'], undefined],
      [['a', 'b', 'c'], 'c'],
    ] as const) {
      const voter = createLoneVoter()
      voter.hear('c', leading(9))
      const isThere = ({ node }: { node: string }): boolean => names.some((name) => name === node)
      const [members, voters] = [
        viewOf(6).members.filter(isThere),
        viewOf(6).voters.filter(isThere),
      ]
      voter.hear('a', { kind: 'view', view: viewOf(6, { members, voters }), active: 5 })
      expect(voter.machine.status(voter.now).leader).toBe(leader)
    }
  })
})

describe('a member without a vote', () => {
  it('answers no question of the agreement, and never stands', () => {
    const voter = createLoneVoter()
    const voters = viewOf(6).voters.filter(({ node }) => node !== 'b')
    const ballot = { round: 20, node: 'a' }
    const commit = { kind: 'commit', ballot, view: viewOf(6, { voters }) }
    expect(said(voter.hear('a', commit))).toEqual([['a', { kind: 'installed', installed: 6 }]])
    for (const body of [
      { kind: 'prepare', ballot },
      { kind: 'propose', ballot, view: viewOf(7) },
      { kind: 'pre-vote', ballot: { round: 21, node: 'a' } },
      { kind: 'nominate' },
      { ...leading(9), leading: undefined },
    ]) {
      const { leading: _, ...message } = body as { leading?: unknown }
      expect(said(voter.hear('a', message))).toEqual([])
    }
    const kinds = said(voter.pass(20_000)).map(([, body]) => body.kind)
    expect(new Set(kinds)).toEqual(new Set(['heartbeat']))
  })
})
