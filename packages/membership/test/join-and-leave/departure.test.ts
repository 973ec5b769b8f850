import { describe, expect, it } from 'vitest'
import {
  createLoneVoter,
  type LoneVoter,
  said,
  startLoneVoter,
  viewOf,
} from '../world/lone-voter.ts'
import { leadIn, membersWith, ordersAfter } from '../world/reports.ts'
import { roles } from '../world/roles.ts'

/** How a member leaves in two steps, seen from itself and from its leader. */
function tell(voter: LoneVoter, input: { kind: 'leave' } | { kind: 'handed-over' }): unknown[] {
  voter.machine.handle(input, voter.now)
  return [...voter.machine.drain()]
}

const stages = (orders: readonly unknown[]): readonly string[] =>
  said(orders).flatMap(([to, body]) => ('stage' in body ? [`${to} ${String(body.stage)}`] : []))

describe('a member that leaves', () => {
  it('asks all voters again and again until a view marks it, and then waits for its work', () => {
    const voter = createLoneVoter()
    voter.pass(1)
    const asked = ['a leaving', 'c leaving']
    expect(stages(tell(voter, { kind: 'leave' }))).toEqual(asked)
    expect(stages(tell(voter, { kind: 'leave' }))).toEqual([])
    expect(stages(voter.pass(100))).toEqual(asked)
    const members = viewOf(6).members.map((seat) => ({ ...seat, leaving: seat.node === 'b' }))
    voter.hear('a', { kind: 'view', view: viewOf(6, { members }), active: 6 })
    voter.pass(150)
    expect(stages(voter.pass(1000))).toEqual([])
    expect(voter.machine.status(voter.now).seat).toBe('leaving')
  })

  it('says goodbye once it has handed over, and acts no more', () => {
    const voter = createLoneVoter()
    const [, beat] = said(voter.pass(600)).find(([, body]) => 'sequence' in body) ?? []
    const { sequence: echo } = { sequence: 0, ...beat }
    voter.hear('a', { kind: 'support', supported: '00000000000000bb', echo, active: 5 })
    expect(voter.machine.mayContinue(voter.now)).toBe(true)
    const goodbye = tell(voter, { kind: 'handed-over' })
    expect(stages(goodbye)).toEqual(['a goodbye', 'c goodbye'])
    // Nobody asked for a departure for good, so its disk keeps its vote.
    expect(said(goodbye)[0]?.[1]).toMatchObject({ permanent: false })
    expect(voter.machine.mayContinue(voter.now)).toBe(false)
    expect(stages(voter.pass(100))).toEqual(['a goodbye', 'c goodbye'])
    const members = viewOf(6).members.filter(({ node }) => node !== 'b')
    const orders = voter.hear('a', { kind: 'view', view: viewOf(6, { members }), active: 5 })
    expect(orders).toContainEqual({ kind: 'left' })
    expect(voter.machine.deadline()).toBeUndefined()
  })

  it('without its own will is told which view evicted it, and why', () => {
    const members = viewOf(6).members.filter(({ node }) => node !== 'b')
    const view = viewOf(6, { members, reason: 'b evicted: silent' })
    const orders = createLoneVoter().hear('a', { kind: 'view', view, active: 5 })
    expect(orders).toContainEqual({ kind: 'evicted', reason: 'view 6: b evicted: silent' })
  })

  it('is gone at once when no view has it', () => {
    for (const kind of ['leave', 'handed-over'] as const) {
      const stranger = startLoneVoter(undefined)
      expect(tell(stranger, { kind })).toContainEqual({ kind: 'left' })
      expect(stranger.machine.deadline()).toBeUndefined()
    }
  })
})

describe('a leader', () => {
  it('lets a member leave although an earlier start of it asked late', () => {
    const voter = roles.leader()
    const request = { kind: 'leave', stage: 'leaving', permanent: false }
    voter.hear('c', request)
    voter.hear('c', request, { life: 1 })
    const proposals = said(voter.pass(150)).filter(([, body]) => 'view' in body)
    expect(proposals[0]?.[1]).toMatchObject({ view: { reason: 'c is leaving' } })
  })

  it('takes the vote of a member that leaves for good with the view that marks it', () => {
    const voter = roles.leader()
    voter.hear('c', { kind: 'leave', stage: 'leaving', permanent: true })
    const [, proposal] = said(voter.pass(150)).find(([, body]) => 'view' in body) ?? []
    const reason = 'c is leaving; voters changed'
    expect(proposal).toMatchObject({ view: { reason, voters: [{ node: 'b' }] } })
  })

  it('gives the vote of a member that says goodbye to another one first', () => {
    const full = membersWith({ a: 1, b: 1, c: 1, d: 1 })
    const view = { ...full, voters: full.voters.filter(({ node }) => node !== 'd') }
    const voter = leadIn(view)
    ordersAfter(voter, { a: '', c: '', d: '' }, 20_000)
    voter.hear('c', { kind: 'leave', stage: 'goodbye', permanent: true })
    const orders = ordersAfter(voter, { a: '', c: '', d: '' }, 300)
    const proposals = said(orders).filter(([, body]) => 'view' in body)
    expect(proposals[0]?.[1]).toMatchObject({ view: { reason: 'c is leaving; voters changed' } })
  })

  it('takes a goodbye for good, also when the first request comes after it', () => {
    const voter = roles.leader()
    const request = { kind: 'leave', permanent: false }
    voter.hear('c', { ...request, stage: 'goodbye' })
    voter.hear('c', { ...request, stage: 'leaving' })
    const proposals = said(voter.pass(150)).filter(([, body]) => 'view' in body)
    expect(proposals[0]?.[1]).toMatchObject({ view: { reason: 'c left', ghosts: [] } })
  })
})
