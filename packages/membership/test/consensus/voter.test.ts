import { describe, expect, it } from 'vitest'
import {
  createLoneVoter,
  type LoneVoter,
  processOf,
  said,
  startLoneVoter,
  viewOf,
} from '../world/lone-voter.ts'
import { introduction, joining, next, nobody, own, roles } from '../world/roles.ts'

/** What one voter answers, message by message. */
const high = { round: 20, node: 'a' }
const higher = { round: 21, node: 'c' }
const promised = { round: 7, node: 'b' }

function kindsTo(orders: readonly unknown[]): readonly string[] {
  return said(orders).map(([to, body]) => `${to} ${body.kind}`)
}

/** The promise that the voter makes now, which tells what it has accepted. */
function promiseFor(voter: LoneVoter, ballot: object): object {
  const answers = said(voter.hear('c', { kind: 'prepare', ballot }))
  expect(answers.map(([to]) => to)).toEqual(['c'])
  return answers[0]?.[1] ?? {}
}

describe('an acceptor', () => {
  it('promises a higher ballot once it is on the disk, and the same one again', () => {
    const voter = createLoneVoter()
    const answers = said(voter.hear('a', { kind: 'prepare', ballot: high }))
    expect(answers).toEqual([
      ['a', { kind: 'promise', ballot: high, outstanding: expect.anything(), introduction }],
    ])
    expect(voter.disk?.promised).toEqual(high)
    expect(said(voter.hear('a', { kind: 'prepare', ballot: high }))).toEqual(answers)
  })

  it('names the ballot that it promised to whoever comes with a lower one', () => {
    for (const body of [
      { kind: 'prepare' },
      { kind: 'propose', view: next },
      { kind: 'pre-vote' },
    ]) {
      const voter = createLoneVoter()
      const answers = said(voter.hear('a', { ...body, ballot: { round: 6, node: 'a' } }))
      expect(answers).toEqual([['a', { kind: 'preempted', promised }]])
      expect(voter.disk?.promised).toEqual(promised)
      expect(voter.disk?.accepted).toBeUndefined()
    }
  })

  it('accepts a view at the ballot that it promised or above, and tells the next candidate', () => {
    const voter = createLoneVoter()
    voter.hear('a', { kind: 'prepare', ballot: high })
    const answers = said(voter.hear('a', { kind: 'propose', ballot: high, view: next }))
    const accepted = { ballot: high, view: next }
    expect(answers).toEqual([
      ['a', { kind: 'accepted', ballot: high, outstanding: expect.anything() }],
    ])
    expect([voter.disk?.promised, voter.disk?.accepted]).toEqual([high, accepted])
    expect(promiseFor(voter, higher)).toMatchObject({ kind: 'promise', accepted })
    // The leader that was preempted comes too late.
    expect(said(voter.hear('a', { kind: 'propose', ballot: high, view: viewOf(6) }))).toEqual([
      ['a', { kind: 'preempted', promised: higher }],
    ])
    expect(voter.disk?.accepted).toEqual(accepted)
  })

  it('does not write an acceptance twice', () => {
    const voter = createLoneVoter()
    const writes = (): number =>
      voter
        .hear('a', { kind: 'propose', ballot: high, view: next })
        .filter((order) => (order as { kind: string }).kind === 'store').length
    expect([writes(), writes()]).toEqual([1, 0])
  })

  it('supports members while no other view may be decided, and nobody after', () => {
    const voter = createLoneVoter()
    const beat = { kind: 'heartbeat', sequence: 3, active: 5, suspects: [], lateness: 0 }
    const support = { kind: 'support', supported: processOf('a').incarnation, echo: 3, active: 5 }
    expect(said(voter.hear('a', beat))).toEqual([['a', support]])
    expect(said(voter.hear('a', beat, { life: 1 }))).toEqual([['a', { kind: 'heard' }]])
    expect(kindsTo(voter.hear('a', beat, { epoch: 4 }))).toEqual(['a view'])
    expect(kindsTo(voter.hear('a', beat, { epoch: 6 }))).toEqual(['a behind'])
    const { outstanding } = promiseFor(voter, { round: 20, node: 'c' }) as {
      outstanding: { members: object[] }
    }
    expect(outstanding.members).toContainEqual({ ...processOf('a'), ms: 3000 })
    voter.hear('a', { kind: 'propose', ballot: { round: 30, node: 'a' }, view: next })
    expect(said(voter.hear('a', beat))).toEqual([])
  })

  it('asks each node that knows a newer view for it, unless the message has it', () => {
    const voter = createLoneVoter()
    const heard = (from: string): readonly string[] =>
      kindsTo(voter.hear(from, { kind: 'heard' }, { epoch: 6 }))
    expect([heard('a'), heard('c'), heard('a')]).toEqual([['a behind'], ['c behind'], []])
    for (const body of [
      { kind: 'view', active: 5 },
      { kind: 'commit', ballot: high },
    ]) {
      const answers = createLoneVoter().hear('a', { ...body, view: next }, { epoch: 6 })
      expect(kindsTo(answers)).not.toContain('a behind')
    }
  })

  it('takes a decided view, says so, and promises its leader the next epoch', () => {
    const voter = createLoneVoter()
    const answers = said(voter.hear('a', { kind: 'commit', ballot: high, view: next }))
    expect(answers).toEqual([
      ['a', { kind: 'installed', installed: 6 }],
      ['a', { kind: 'promise', ballot: high, outstanding: expect.anything(), introduction }],
    ])
    expect(voter.machine.status(voter.now)).toMatchObject({ epoch: 6, activeEpoch: 5, leader: 'a' })
    expect(voter.disk).toMatchObject({ promised: high, view: next })
  })

  it('that is no member has nothing to install, and votes all the same', () => {
    const record = { format: 1, cluster: 'test', node: 'b', storageId: 'disk-b' } as const
    const voter = startLoneVoter({ ...record, view: viewOf(5) })
    const members = viewOf(6).members.filter(({ node }) => node !== 'b')
    const answers = voter.hear('a', { kind: 'commit', ballot: high, view: viewOf(6, { members }) })
    expect(kindsTo(answers)).toEqual(['a promise'])
    expect(voter.machine.view).toBeUndefined()
  })
})

describe('a follower', () => {
  it('grants a pre-vote unless it hears a leader, and asks for votes when it hears none', () => {
    const voter = createLoneVoter()
    const question = { kind: 'pre-vote', ballot: high }
    const granted = { kind: 'pre-vote-granted', ballot: high }
    expect(said(voter.hear('a', question))).toEqual([['a', granted]])
    voter.hear('c', {
      kind: 'heartbeat',
      sequence: 1,
      active: 5,
      leading: { round: 9, node: 'c' },
      suspects: [],
      lateness: 0,
    })
    expect(voter.machine.status(voter.now).leader).toBe('c')
    expect(said(voter.hear('a', question))).toEqual([])
    voter.pass(1490)
    expect(said(voter.hear('a', question))).toEqual([])
    expect(voter.role).toBe('follower')
    voter.pass(1700)
    expect(voter.machine.status(voter.now)).toMatchObject({
      role: 'pre-candidate',
      leader: undefined,
    })
  })

  it('stands at once when the leader that leaves asks it to', () => {
    const voter = createLoneVoter()
    expect(kindsTo(voter.hear('a', { kind: 'nominate' }))).toEqual(['a prepare', 'c prepare'])
    expect(voter.role).toBe('candidate')
  })

  it('waits anew for whoever it promised a higher ballot', () => {
    const voter = createLoneVoter()
    for (let round = 20; round < 30; round += 1) {
      voter.pass(1000)
      expect(voter.role).toBe('follower')
      voter.hear('a', { kind: 'prepare', ballot: { round, node: 'a' } })
    }
  })
})

describe('a candidate', () => {
  it('asks for promises only after a quorum let it, and again until it is answered', () => {
    const asking = roles['pre-candidate']()
    const ask = said(asking.hear('c', { kind: 'pre-vote-granted', ballot: own }))
    expect(ask).toEqual([
      ['a', { kind: 'prepare', ballot: own }],
      ['c', { kind: 'prepare', ballot: own }],
    ])
    expect(asking.disk?.promised).toEqual(own)
    expect(kindsTo(asking.pass(100)).filter((line) => line.endsWith('prepare'))).toEqual([
      'a prepare',
      'c prepare',
    ])
  })

  it('leads with the promise of a quorum, and sends the view to all that have not installed it', () => {
    const voter = roles.candidate()
    const promise = { kind: 'promise', ballot: own, outstanding: nobody, introduction }
    voter.hear('c', promise)
    expect(voter.machine.status(voter.now)).toMatchObject({ role: 'leader', leader: 'b' })
    const beat = said(voter.pass(1)).find(([, body]) => 'leading' in body)
    expect(beat?.[1]).toMatchObject({ kind: 'heartbeat', leading: own })
  })

  for (const role of ['pre-candidate', 'candidate', 'leader', 'proposer'] as const) {
    it(`gives way to a higher ballot, as ${role}, and to no lower one`, () => {
      const messages = [
        { kind: 'prepare', ballot: high },
        { kind: 'propose', ballot: high, view: next },
        { kind: 'preempted', promised: high },
      ]
      for (const message of messages) {
        const voter = roles[role]()
        voter.hear('a', { kind: 'prepare', ballot: { round: 5, node: 'a' } })
        voter.hear('a', { kind: 'preempted', promised: { round: 5, node: 'a' } })
        expect(voter.role).toBe(role === 'proposer' ? 'leader' : role)
        voter.hear('a', message)
        expect(voter.role, message.kind).toBe('follower')
      }
    })
  }
})

describe('a leader', () => {
  const accepted = { kind: 'accepted', ballot: own, outstanding: nobody }

  it('decides with a quorum of acceptances, tells all, and goes on with the same ballot', () => {
    const voter = roles.proposer()
    expect(kindsTo(voter.pass(100)).filter((line) => line.endsWith('propose'))).toEqual([
      'a propose',
      'c propose',
    ])
    expect(voter.machine.view?.epoch).toBe(5)
    const answers = kindsTo(voter.hear('c', accepted))
    expect(answers).toEqual(['a commit', 'c commit', 'd commit'])
    expect(voter.machine.view?.members.map(({ node }) => node)).toEqual(['a', 'b', 'c', 'd'])
    expect(voter.machine.activeEpoch).toBe(5)
    expect(voter.role).toBe('candidate')
  })

  it('activates a view when every member has installed it, and not before', () => {
    const voter = roles.proposer()
    voter.hear('c', accepted)
    const installed = { kind: 'installed', installed: 6 }
    voter.hear('a', installed)
    // The voters of the view promise the ballot for the next one, too. That changes nothing.
    voter.hear('c', { kind: 'promise', ballot: own, outstanding: nobody, introduction })
    voter.hear('d', installed, { life: 1 })
    voter.hear('d', { ...installed, installed: 5 })
    expect(kindsTo(voter.hear('c', installed))).toEqual([])
    expect(voter.machine.activeEpoch).toBe(5)
    expect(kindsTo(voter.pass(100)).filter((line) => line.endsWith('commit'))).toEqual(['d commit'])
    expect(said(voter.hear('d', installed))).toEqual(
      ['a', 'c', 'd'].map((node) => [node, { kind: 'activate', active: 6 }]),
    )
    expect(voter.machine.activeEpoch).toBe(6)
  })

  it('sends a member that asks for admission the view, and lets a stranger in by the next', () => {
    const voter = roles.leader()
    expect(kindsTo(voter.hear('a', { ...joining, votes: 1 }))).toEqual(['a view'])
    expect(kindsTo(voter.hear('d', joining))).toEqual([])
  })
})
