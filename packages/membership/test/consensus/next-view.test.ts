import { describe, expect, it } from 'vitest'
import { createLoneVoter, type LoneVoter, processOf, said, viewOf } from '../world/lone-voter.ts'
import { joining, lead, roles } from '../world/roles.ts'

/** What the leader `b` proposes, and what has to wait for a later view. */
type Proposal = ReturnType<typeof viewOf>

function proposalAfter(voter: LoneVoter, ms: number): Proposal | undefined {
  const proposals = said(voter.pass(ms)).flatMap(([, body]) => {
    const { kind, view } = body as { kind: string; view: Proposal }
    return kind === 'propose' ? [view] : []
  })
  return proposals[0]
}

/** It leads in a view that is not active yet. */
function leadEarly(): LoneVoter {
  const voter = createLoneVoter()
  voter.hear('a', { kind: 'view', view: viewOf(6), active: 5 })
  return lead(voter)
}

const request = { kind: 'leave', permanent: false }

describe('before its view is active, a leader', () => {
  it('lets nobody in, marks nobody as leaving, and brings no notes', () => {
    const voter = leadEarly()
    voter.hear('d', joining)
    voter.hear('c', { ...request, stage: 'leaving' })
    voter.hear('c', { kind: 'notes', number: 1, notes: ['news'] })
    expect(proposalAfter(voter, 1000)).toBeUndefined()
    voter.hear('d', joining)
    for (const node of ['a', 'c']) voter.hear(node, { kind: 'installed', installed: 6 })
    expect(proposalAfter(voter, 4000)).toMatchObject({
      reason: 'c is leaving; d joined',
      notes: [{ epoch: 7, text: 'news' }],
    })
  })

  it('lets a member go that has handed over its work', () => {
    const voter = leadEarly()
    voter.hear('c', { ...request, stage: 'goodbye' })
    expect(proposalAfter(voter, 150)).toMatchObject({ reason: 'c left', voters: viewOf(6).voters })
  })
})

describe('a leader', () => {
  const [seat] = viewOf(6).members
  if (seat === undefined) throw new Error('the view has members')
  const newcomer = { ...seat, ...processOf('d'), id: 4, joined: 5 }
  const members = [...viewOf(6).members, newcomer]

  it('says in a view of its own that newcomers get a share of the work', () => {
    const voter = createLoneVoter()
    const later = { ...newcomer, joined: 6 }
    const seats = [...viewOf(6).members, later, { ...later, node: 'e', id: 5 }]
    voter.hear('a', { kind: 'view', view: viewOf(6, { members: seats }), active: 6 })
    expect(proposalAfter(lead(voter), 150)).toMatchObject({
      reason: 'd, e got a share of the work',
      lastActive: 6,
    })
  })

  /** It leads, and `d` has been a member for long enough to get a vote. */
  function leadWithSubstitute(): LoneVoter {
    const voter = createLoneVoter()
    voter.hear('a', { kind: 'view', view: viewOf(6, { members }), active: 6 })
    lead(voter)
    for (let turn = 0; turn < 8; turn += 1) {
      voter.pass(400)
      voter.hear('d', { kind: 'heard' })
    }
    return voter
  }

  it('passes the vote of a dead member on only by the view after its eviction', () => {
    const voter = leadWithSubstitute()
    voter.machine.handle({ kind: 'unreachable', node: 'c' }, voter.now)
    expect(proposalAfter(voter, 150)).toMatchObject({
      ghosts: [processOf('c')],
      voters: viewOf(6).voters,
    })
  })

  it('gives nobody a vote with the view that evicts a member', () => {
    const voter = createLoneVoter()
    const more = [newcomer, { ...newcomer, ...processOf('e'), storageId: 'disk-e', id: 5 }]
    const five = [...viewOf(6).members, ...more]
    voter.hear('a', { kind: 'view', view: viewOf(6, { members: five }), active: 6 })
    lead(voter)
    const hearBoth = (): void => {
      for (const node of ['d', 'e']) voter.hear(node, { kind: 'heard' })
    }
    for (let ms = 0; ms < 2950; ms += 590) {
      voter.pass(590)
      hearBoth()
    }
    // Now both will soon have been members for long enough.
    voter.machine.handle({ kind: 'unreachable', node: 'c' }, voter.now)
    voter.pass(60)
    hearBoth()
    expect(proposalAfter(voter, 60)).toMatchObject({
      reason: 'c evicted: silent',
      voters: viewOf(6).voters,
    })
  })

  it('names a process once that was let in again before anybody knew that it had stopped', () => {
    const voter = createLoneVoter()
    voter.hear('a', { kind: 'view', view: viewOf(6, { ghosts: [processOf('c')] }), active: 5 })
    lead(voter)
    for (const node of ['c', 'a']) voter.machine.handle({ kind: 'unreachable', node }, voter.now)
    expect(proposalAfter(voter, 150)?.ghosts).toEqual([processOf('a'), processOf('c')])
  })

  it('lets nobody in who does not hear a member, and minds no other node', () => {
    const voter = roles.leader()
    voter.hear('d', { ...joining, unheard: ['c'] })
    voter.hear('e', { ...joining, unheard: ['z'] })
    expect(proposalAfter(voter, 150)?.reason).toBe('e joined')
  })

  it('lets in as many as a view can hold', () => {
    const voter = roles.leader()
    for (let number = 0; number < 128; number += 1) voter.hear(`n${number}`, joining)
    expect(proposalAfter(voter, 150)?.members).toHaveLength(128)
  })

  it('forgets the smallest numbers of departed names when there are too many', () => {
    const departed = Array.from({ length: 509 }, (_, index) => ({
      node: `n${index}`,
      id: 4 + index,
    }))
    const voter = createLoneVoter()
    const names = [...viewOf(6).names, ...departed.toReversed()]
    voter.hear('a', { kind: 'view', view: viewOf(6, { names, lastId: 512 }), active: 6 })
    lead(voter).hear('d', joining)
    const next = proposalAfter(voter, 150)
    const sorted = next?.names.map(({ node }) => node).sort()
    expect(next?.names.map(({ node }) => node)).toEqual(sorted)
    expect(next?.names.map(({ id }) => id).sort((a, b) => a - b)).toEqual([
      1,
      2,
      3,
      ...departed.slice(1).map(({ id }) => id),
      513,
    ])
    expect(next?.names.flatMap(({ address }) => address ?? [])).toEqual(['addr-a'])
  })

  it('keeps the name of the founder, however long ago it departed', () => {
    const departed = Array.from({ length: 509 }, (_, at) => ({ node: `old-${at}`, id: at + 1 }))
    const members = viewOf(6).members.map((member) => ({ ...member, id: member.id + 509 }))
    const names = [...members.map(({ node, id }) => ({ node, id })), ...departed]
    const voter = createLoneVoter()
    voter.hear('a', { kind: 'view', view: viewOf(6, { members, names, lastId: 512 }), active: 6 })
    lead(voter).hear('d', joining)
    expect(proposalAfter(voter, 150)?.names.filter(({ id }) => id < 3)).toEqual([departed[0]])
  })
})
