import { describe, expect, it } from 'vitest'
import { createLoneVoter, type LoneVoter, processOf, said, viewOf } from '../world/lone-voter.ts'
import { joining, lead, roles } from '../world/roles.ts'

/** Who still waits for admission, as the leader sees it. */
function asking(voter: LoneVoter): readonly string[] {
  return voter.machine.status(voter.now).asking.map(({ node }) => node)
}

describe('a request for admission', () => {
  const [member] = viewOf(6).members
  if (member === undefined) throw new Error('the view has members')

  it('is dropped once a view has let this very process in', () => {
    for (const [life, left] of [
      [0, ['e']],
      [1, ['d', 'e']],
    ] as const) {
      const voter = roles.leader()
      voter.hear('d', joining)
      voter.hear('e', joining)
      const seat = { ...member, ...processOf('d', life), id: 4, joined: 6 }
      const view = viewOf(6, { members: [...viewOf(6).members, seat] })
      voter.hear('a', { kind: 'view', view, active: 5 })
      expect(asking(voter)).toEqual(left)
    }
  })

  it('of a witness is dropped once a view has given its disk a vote', () => {
    for (const [storageId, left] of [
      ['disk-d', []],
      ['disk-old', ['d']],
    ] as const) {
      const voter = roles.leader()
      voter.hear('d', { ...joining, role: 'witness', votes: 1 })
      const vote = { node: 'd', storageId, votes: 1, address: '' }
      const view = viewOf(6, { voters: [...viewOf(6).voters, vote] })
      voter.hear('a', { kind: 'view', view, active: 5 })
      expect(asking(voter)).toEqual(left)
    }
  })

  it('of a witness whose disk votes already is not kept', () => {
    const voter = roles.leader()
    voter.hear('a', { ...joining, role: 'witness', votes: 1 }, { life: 1 })
    expect(asking(voter)).toEqual([])
  })

  it('is withdrawn when it is not repeated for three heartbeats', () => {
    const voter = roles.leader()
    voter.hear('d', { ...joining, unheard: ['a'] })
    voter.pass(1400)
    expect(asking(voter)).toEqual(['d'])
    voter.hear('d', { ...joining, unheard: ['a'] })
    voter.pass(1400)
    expect(asking(voter)).toEqual(['d'])
    voter.pass(700)
    expect(asking(voter)).toEqual([])
  })
})

describe('a goodbye', () => {
  const goodbye = { kind: 'leave', stage: 'goodbye', permanent: false }

  /** What the voter proposes as the leader of its view. */
  function proposalOf(voter: LoneVoter): object | undefined {
    return said(lead(voter).passAlone(150)).find(([, body]) => 'view' in body)?.[1]
  }

  it('counts after a view that came between, so nobody waits for a process that has stopped', () => {
    const voter = createLoneVoter()
    voter.hear('c', goodbye)
    voter.hear('a', { kind: 'view', view: viewOf(6), active: 6 })
    expect(proposalOf(voter)).toMatchObject({ view: { reason: 'c left', ghosts: [] } })
  })

  it('does not count for the next start of its node, which has to hand over its work first', () => {
    const voter = createLoneVoter()
    voter.hear('c', goodbye)
    const seats = viewOf(6).members.map((seat) => {
      return seat.node === 'c' ? { ...seat, ...processOf('c', 1) } : seat
    })
    voter.hear('a', { kind: 'view', view: viewOf(6, { members: seats }), active: 6 })
    voter.hear('c', { ...goodbye, stage: 'leaving' }, { life: 1 })
    expect(proposalOf(voter)).toMatchObject({ view: { reason: 'c is leaving' } })
  })
})
