import { describe, expect, it } from 'vitest'
import {
  createLoneVoter,
  factsIn,
  type LoneVoter,
  processOf,
  said,
  sentTo,
  startLoneVoter,
  viewOf,
} from '../world/lone-voter.ts'
import { joining, lead, roles } from '../world/roles.ts'

/** What a process is told that asks for admission, and whom it asks next. */
describe('a member that is asked for admission', () => {
  const leading = { kind: 'heartbeat', sequence: 1, active: 5, suspects: [], lateness: 0 }
  const witness = { node: 'w', storageId: 'disk-w', votes: 2, address: 'addr-w' }
  const withWitness = viewOf(6, { voters: [...viewOf(6).voters, witness] })

  it('sends the view and names its leader, when it has one', () => {
    const voter = createLoneVoter()
    const reason = 'there is no leader'
    expect(said(voter.hear('d', joining))).toMatchObject([
      ['d', { kind: 'view' }],
      ['d', { kind: 'join-answer', outcome: 'wait', reason }],
    ])
    voter.hear('c', { ...leading, leading: { round: 9, node: 'c' } })
    // Each answer is given once in 100 ms to each of them.
    expect(said(voter.hear('d', joining))).toEqual([])
    expect(said(voter.hear('e', joining))).toHaveLength(2)
    voter.pass(100)
    const leader = { node: 'c', address: 'addr-c' }
    expect(said(voter.hear('d', joining))).toMatchObject([
      ['d', { kind: 'view' }],
      ['d', { kind: 'join-answer', outcome: 'ask-leader', leader }],
    ])
  })

  it('says that the name is taken once its holder has spoken for a while beside the newcomer', () => {
    const voter = roles.leader()
    const ask = (): readonly unknown[] => voter.hear('a', joining, { life: 1 })
    for (let turn = 0; turn < 4; turn += 1) {
      expect(said(ask())).toEqual([])
      voter.pass(450)
    }
    const orders = ask()
    const reason = 'another live process has this name'
    expect(said(orders)).toEqual([['a', { kind: 'join-answer', outcome: 'duplicate', reason }]])
    expect(factsIn(orders)).toMatchObject([{ kind: 'conflict', node: 'a' }])
    // The next start of the joining node is judged anew.
    expect(said(voter.hear('a', joining, { life: 2 }))).toEqual([])
  })

  it.each([
    ['lives', true, ['ask-leader', 'duplicate', 'ask-leader']],
    ['has just died', false, ['ask-leader', 'ask-leader', 'ask-leader']],
  ])('judges a process with the name of its leader, which %s', (_, isAlive, outcomes) => {
    const voter = createLoneVoter()
    const beat = (): unknown => voter.hear('c', { ...leading, leading: { round: 9, node: 'c' } })
    const ask = (life: number): unknown => said(voter.hear('c', joining, { life })).at(-1)
    beat()
    const answers = [ask(1)]
    for (let turn = 0; turn < 4; turn += 1) {
      voter.passAlone(450)
      if (isAlive || turn < 2) beat()
    }
    answers.push(ask(1))
    voter.passAlone(100)
    // The next start of the joining node is judged anew.
    answers.push(ask(2))
    expect(answers).toMatchObject(outcomes.map((outcome) => ['c', { outcome }]))
  })

  it.each([
    ['lives', true],
    ['has just died', false],
  ])('judges another disk with the name of a witness that %s', (_, isAlive) => {
    const voter = createLoneVoter()
    voter.hear('c', { kind: 'view', view: withWitness, active: 6 })
    lead(voter, ['a', 'c'])
    const request = { ...joining, role: 'witness', votes: 2 }
    const orders: unknown[] = []
    for (let turn = 0; turn < 6; turn += 1) {
      for (const node of isAlive ? 'acw' : 'ac') voter.hear(node, { kind: 'heard' })
      orders.push(...voter.hear('w', request, { life: 1, storageId: 'disk-other' }))
      orders.push(...voter.passAlone(450))
    }
    const isTold = sentTo(orders, 'join-answer').includes('w')
    const getsVote = sentTo(orders, 'propose').length > 0
    expect({ isTold, getsVote }).toEqual({ isTold: isAlive, getsVote: !isAlive })
  })

  it('does not let another disk lead under the name of a witness that answers', () => {
    const voter = createLoneVoter()
    voter.hear('c', { kind: 'view', view: withWitness, active: 6 })
    const question = { kind: 'pre-vote', ballot: { round: 20, node: 'w' } }
    const ask = (storageId: string): readonly string[] =>
      sentTo(voter.hear('w', question, { storageId }), 'pre-vote-granted')
    voter.passAlone(100)
    expect([ask('disk-w'), ask('disk-other')]).toEqual([['w'], []])
    for (let turn = 0; turn < 5; turn += 1) voter.passAlone(450)
    expect(ask('disk-other')).toEqual(['w'])
  })

  it('does not say that of a name without a holder, or with one that has just died', () => {
    const voter = roles.leader()
    const ask = (node: string): unknown =>
      voter.hear(node, { ...joining, unheard: ['c'] }, { life: 1 })
    for (let turn = 0; turn < 5; turn += 1) {
      expect([ask('d'), ask('a')]).toEqual([[], []])
      voter.hear('c', { kind: 'heard' })
      voter.passAlone(400)
    }
  })
})

describe('a process that asks for admission', () => {
  const record = { format: 1, cluster: 'test', node: 'b', storageId: 'disk-new' } as const
  /** It has asked for half a second, and heard all members. */
  const asking = (): LoneVoter => {
    const voter = startLoneVoter({ ...record, view: viewOf(5) })
    voter.pass(550)
    return voter
  }
  const answer = { kind: 'join-answer', reason: 'because' }
  const asked = (orders: readonly unknown[]): readonly string[] => sentTo(orders, 'join')

  it('asks everybody it knows, and a leader that is named to it at once, but only once', () => {
    const voter = asking()
    expect(asked(voter.pass(100))).toEqual(['a', 'c', 'e'])
    const leader = { node: 'd', address: 'addr-d' }
    voter.hear('a', { ...answer, outcome: 'ask-leader', leader })
    const orders = voter.pass(1)
    expect(asked(orders)).toEqual(['d'])
    expect(orders).toContainEqual(expect.objectContaining({ kind: 'send', to: leader }))
    expect(asked(voter.pass(100))).toEqual(['a', 'c', 'e'])
  })

  it('asks whoever connects to it, unless it has a cluster', () => {
    const reached = (voter: LoneVoter): readonly string[] => {
      voter.machine.handle({ kind: 'reached', node: 'd' }, voter.now)
      return asked(voter.machine.drain())
    }
    const stranger = startLoneVoter(undefined)
    expect(reached(stranger)).toEqual(['d'])
    expect([...new Set(asked(stranger.passAlone(100)))].sort()).toEqual(['a', 'c', 'e'])
    expect(reached(createLoneVoter())).toEqual([])
    expect(createLoneVoter().machine.status(0).unheard).toEqual([])
  })

  it('asks ten times a second for five seconds, and twice a second after that', () => {
    const voter = asking()
    expect(asked(voter.pass(4900)).length).toBe(3 * 45)
    expect(asked(voter.pass(1000)).length).toBe(3 * 2)
  })

  it('asks at once when it has heard the last of all members', () => {
    // Its earlier start is still a member.
    const members = viewOf(5).members.map((seat) =>
      seat.node === 'b' ? { ...seat, ...processOf('b', 1) } : seat,
    )
    const voter = startLoneVoter({ ...record, view: viewOf(5, { members }) })
    voter.passAlone(10)
    expect(voter.machine.status(voter.now).unheard).toEqual(['a', 'c'])
    voter.hear('a', { kind: 'heard' })
    // Neither a non-member nor an earlier start counts.
    voter.hear('d', { kind: 'heard' })
    voter.hear('c', { kind: 'heard' }, { life: 1 })
    expect(asked(voter.passAlone(1))).toEqual([])
    voter.hear('c', { kind: 'heard' })
    expect(asked(voter.passAlone(1))).toEqual(['a', 'c', 'e'])
  })

  it('tells its operator that it is refused, or that its name is taken', () => {
    const voter = asking()
    expect(factsIn(voter.hear('a', { ...answer, outcome: 'wait' }))).toEqual([])
    expect(factsIn(voter.hear('a', { ...answer, outcome: 'refused' }))).toEqual([
      { kind: 'refused', by: 'a', reason: 'because' },
    ])
    expect(factsIn(voter.hear('a', { ...answer, outcome: 'duplicate' }))).toMatchObject([
      { kind: 'conflict', node: 'b', addresses: ['addr-b', 'addr-b'] },
    ])
    expect(factsIn(createLoneVoter().hear('a', { ...answer, outcome: 'refused' }))).toEqual([])
  })
})
