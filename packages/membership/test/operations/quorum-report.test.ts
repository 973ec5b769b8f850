import { describe, expect, it } from 'vitest'
import {
  createLoneVoter,
  type LoneVoter,
  processOf,
  startLoneVoter,
  viewOf,
} from '../world/lone-voter.ts'

/** What a node tells its operator about the votes. */
const sentenceOf = ({ machine }: LoneVoter): string => machine.explainQuorum().sentence

describe('the report on the quorum', () => {
  it('says how many votes are heard and how many are missing', () => {
    const voter = createLoneVoter()
    expect(sentenceOf(voter)).toBe('3 of 3 votes heard, 2 needed: a quorum is heard')
    voter.passAlone(3000)
    expect(sentenceOf(voter)).toBe(
      '1 of 3 votes heard, 2 needed: no quorum: 1 more votes are needed',
    )
  })

  it('says which voter has another disk, which is a witness, and how long an answer took', () => {
    const voter = createLoneVoter()
    const having = (field: 'hasOtherDisk' | 'isWitness', of = voter): string =>
      of.machine
        .explainQuorum()
        .voters.flatMap((one) => (one[field] ? one.node : []))
        .join()
    for (const node of 'acw') voter.hear(node, { kind: 'heard' }, { storageId: 'new' })
    const voters = [...viewOf(6).voters, { node: 'w', storageId: 'new', votes: 1, address: '' }]
    voter.hear('a', { kind: 'view', view: viewOf(6, { voters }), active: 5 })
    expect([having('hasOtherDisk'), having('isWitness')]).toEqual(['c', 'w'])
    expect(having('isWitness', startLoneVoter(undefined))).toBe('')
    voter.passAlone(7)
    voter.hear('a', { kind: 'support', supported: processOf('b').incarnation, echo: 2, active: 5 })
    expect(voter.machine.explainQuorum().voters[0]?.roundTripMs).toBe(7)
  })

  it('says of each voter where it is, whether it is a member, and whether the others need it', () => {
    const voter = createLoneVoter()
    const rows = (): readonly unknown[] =>
      voter.machine.explainQuorum().voters.map(({ address, isHeard, isMember, isSpare }) => {
        return [address, isHeard, isMember, isSpare]
      })
    voter.hear('a', { kind: 'heard' }, { address: 'elsewhere' })
    expect(rows()).toEqual([
      ['elsewhere', true, true, true],
      ['addr-b', true, true, true],
      ['addr-c', true, true, true],
    ])
    const members = viewOf(6).members.filter(({ node }) => node !== 'c')
    voter.hear('a', { kind: 'view', view: viewOf(6, { members }), active: 5 })
    voter.passAlone(1400)
    voter.hear('a', { kind: 'heard' })
    voter.passAlone(1000)
    expect(rows()).toEqual([
      ['addr-a', true, true, false],
      ['addr-b', true, true, false],
      ['addr-c', false, false, true],
    ])
  })

  it('says how long each voter has been silent, and of the node itself that it is not', () => {
    const voter = createLoneVoter()
    voter.pass(1)
    voter.passAlone(300)
    const { machine, now } = voter
    for (const rows of [machine.explainQuorum().voters, machine.status(now).members]) {
      expect(rows.map(({ silentMs }) => silentMs)).toEqual([301, 0, 301])
    }
  })

  it('does not count the vote of a disk that the node itself has lost', () => {
    const disk = { format: 1, cluster: 'test', node: 'b', storageId: 'disk-new' } as const
    const voter = startLoneVoter({ ...disk, view: viewOf(5) })
    expect(sentenceOf(voter)).toContain('2 of 3 votes heard')
    voter.passAlone(2000)
    expect(sentenceOf(voter)).toContain('0 of 3 votes heard')
  })

  it('does not count a voter that speaks with another disk', () => {
    const voter = createLoneVoter()
    for (let turn = 0; turn < 5; turn += 1) {
      voter.hear('a', { kind: 'heard' }, { storageId: 'disk-new' })
      voter.hear('c', { kind: 'heard' })
      voter.passAlone(400)
    }
    expect(sentenceOf(voter)).toContain('2 of 3 votes heard')
  })

  it('names the tie breaker when it has a vote', () => {
    const voter = createLoneVoter()
    const tell = (epoch: number, tieBreaker: string): void =>
      void voter.hear('a', { kind: 'view', view: viewOf(epoch, { tieBreaker }), active: 5 })
    tell(6, 'c')
    expect(sentenceOf(voter)).toContain('2 needed, ties go to c:')
    tell(7, 'd')
    expect(sentenceOf(voter)).toContain('2 needed:')
  })

  it('needs every vote for the first view, and counts those that have been heard at all', () => {
    const voter = startLoneVoter(undefined)
    expect(sentenceOf(voter)).toBe(
      '1 of 3 votes heard, 3 needed: no quorum: 2 more votes are needed',
    )
    voter.hear('c', { kind: 'heard' })
    expect(sentenceOf(voter)).toContain('2 of 3 votes heard')
  })
})
