import { leaseMs, TIMING_DEFAULT } from '@holdfast/membership'
import { describe, expect, it } from 'vitest'
import {
  type Body,
  createLoneVoter,
  type LoneVoter,
  processOf,
  said,
  startLoneVoter,
  viewOf,
  wakesIn,
} from '../world/lone-voter.ts'
import { introduction, lead, nobody } from '../world/roles.ts'

/** When a view may take over, and what a heartbeat brings. */
const installed = { kind: 'installed', installed: 6 }
const ghost = processOf('c')
const withoutC = viewOf(6, {
  members: viewOf(6).members.filter(({ node }) => node !== 'c'),
  ghosts: [ghost],
})

/** The voter leads in `view`, which is not active; `a` says how long it still supports whom. */
function leadIn(view: object, outstanding: object, fencing = false): [LoneVoter, unknown[]] {
  const voter = createLoneVoter(fencing)
  voter.hear('a', { kind: 'commit', ballot: { round: 20, node: 'a' }, view })
  voter.pass(3100)
  const ballot = { round: 21, ...processOf('b') }
  voter.hear('a', { kind: 'pre-vote-granted', ballot })
  const orders = voter.hear('a', { kind: 'promise', ballot, outstanding, introduction })
  expect(voter.role).toBe('leader')
  return [voter, [...orders]]
}

describe('a view without a member that may still act', () => {
  const outstanding = { everyoneMs: 0, members: [{ ...ghost, ms: 2000 }] }

  it('waits until every promise to it is over on any clock', () => {
    const [voter, orders] = leadIn(withoutC, outstanding)
    expect(orders).not.toContainEqual({ kind: 'fence', ...ghost })
    voter.hear('a', installed)
    voter.pass(2210)
    expect(voter.machine.activeEpoch).toBe(5)
    voter.pass(1)
    expect(voter.machine.activeEpoch).toBe(6)
  })

  it('waits no longer than until a fencing device confirms its death', () => {
    const [voter, orders] = leadIn(withoutC, outstanding, true)
    expect(orders).toContainEqual({ kind: 'fence', ...ghost })
    voter.hear('a', installed)
    voter.machine.handle({ kind: 'fenced', withClients: true, ...processOf('c', 1) }, voter.now)
    expect(voter.machine.activeEpoch).toBe(5)
    voter.machine.handle({ kind: 'fenced', withClients: true, ...ghost }, voter.now)
    expect(voter.machine.activeEpoch).toBe(6)
  })
})

const callsIn = (orders: readonly unknown[]): readonly string[] =>
  (orders as { kind: string; node: string }[]).flatMap(({ kind, node }) =>
    kind === 'fence' ? [node] : [],
  )

describe('a fence', () => {
  it('is called once about a process, although several views wait for its end', () => {
    const [voter, first] = leadIn(withoutC, nobody, true)
    expect(callsIn(first)).toEqual(['c'])
    // With `c` on its way back, `a` need not hand on its vote before it goes.
    voter.hear('c', {
      kind: 'join',
      role: 'member',
      votes: 1,
      weight: 1,
      speaks: 4,
      unheard: ['b'],
    })
    voter.hear('a', { kind: 'leave', stage: 'goodbye', permanent: false })
    const orders = voter.pass(150)
    const accepted = {
      kind: 'accepted',
      ballot: { round: 21, ...processOf('b') },
      outstanding: nobody,
    }
    expect(callsIn([...orders, ...voter.hear('a', accepted), ...voter.pass(1000)])).toEqual([])
    expect(voter.machine.view).toMatchObject({ epoch: 7, ghosts: [ghost] })
  })
})

describe('a fence that has failed', () => {
  it('is called again about each process after its own pause, and about no other', () => {
    const ghosts = ['c', 'd', 'e'].map((node) => ({ ...ghost, node }))
    const [voter, first] = leadIn({ ...withoutC, ghosts }, nobody, true)
    expect(callsIn(first)).toEqual(['c', 'd', 'e'])
    const fail = (node: string): void =>
      voter.machine.handle({ kind: 'fence-failed', ...ghost, node }, voter.now)
    fail('c')
    voter.pass(200)
    fail('d')
    expect(callsIn(voter.pass(299))).toEqual([])
    expect(callsIn(voter.pass(1))).toEqual(['c'])
    expect(callsIn(voter.pass(199))).toEqual([])
    expect(callsIn(voter.pass(1))).toEqual(['d'])
    expect(callsIn(voter.pass(5000))).toEqual([])
  })

  it('does not keep a process awake that was evicted meanwhile', () => {
    const [voter] = leadIn(withoutC, nobody, true)
    voter.machine.handle({ kind: 'fence-failed', ...ghost }, voter.now)
    voter.hear('a', { kind: 'view', view: viewOf(7, { members: [] }), active: 6 })
    expect(voter.machine.deadline()).toBeUndefined()
  })

  it('is not called again by a process that does not lead any more', () => {
    const nextLeader = { kind: 'commit', ballot: { round: 30, node: 'a' } }
    for (const isReplaced of [false, true]) {
      const [voter] = leadIn(withoutC, nobody, true)
      voter.machine.handle({ kind: 'fence-failed', ...ghost }, voter.now)
      if (isReplaced) voter.hear('a', { ...nextLeader, view: { ...withoutC, epoch: 7 } })
      expect(callsIn(voter.pass(1000))).toEqual(isReplaced ? [] : ['c'])
    }
  })

  it('is not called again about a process for which no view waits any more', () => {
    const [voter] = leadIn(withoutC, nobody, true)
    // Each failure doubles the pause.
    for (let failures = 0; failures < 5; failures += 1) {
      voter.machine.handle({ kind: 'fence-failed', ...ghost }, voter.now)
      if (failures < 4) voter.pass(500 * 2 ** failures)
    }
    // The fence has answered another leader, and `c` was started again. Then this voter leads again.
    const members = viewOf(7).members.map((member) =>
      member.node === 'c' ? { ...member, ...processOf('c', 1), joined: 7 } : member,
    )
    voter.hear('a', { kind: 'view', view: viewOf(7, { members }), active: 6 })
    lead(voter)
    expect(callsIn(voter.pass(10_000))).toEqual([])
  })
})

describe('a leader that waits for a fence', () => {
  it('has nothing left to do when it hears that the view is active', () => {
    const [voter] = leadIn(withoutC, nobody, true)
    voter.hear('a', installed)
    voter.hear('a', { kind: 'activate', active: 6 })
    voter.pass(500)
    expect(wakesIn(voter, 1000)).toBeLessThan(6)
  })
})

describe('a view with other voters than the one before', () => {
  it('waits for all leases that may rest on the old ones', () => {
    const fewer = viewOf(6).voters.slice(0, 2)
    for (const [view, waits] of [
      [withoutC, false],
      [{ ...withoutC, voters: fewer }, true],
      // Between the two they may have changed, and changed back.
      [{ ...withoutC, epoch: 7 }, true],
    ] as const) {
      const voter = createLoneVoter()
      // Its own promises of before its start are over.
      voter.pass(3350)
      voter.hear('a', { kind: 'view', view, active: 5 })
      lead(voter)
      voter.hear('a', { kind: 'installed', installed: view.epoch })
      expect(voter.machine.activeEpoch).toBe(waits ? 5 : view.epoch)
      voter.pass(3305)
      expect(voter.machine.activeEpoch).toBe(waits ? 5 : view.epoch)
      voter.pass(20)
      expect(voter.machine.activeEpoch).toBe(view.epoch)
    }
  })
})

describe('a leader that has just been started', () => {
  it('waits as after a change of the voters, for it has forgotten when the last one was', () => {
    const record = { format: 1, cluster: 'test', node: 'b', storageId: 'disk-b' } as const
    const members = viewOf(6).members.filter(({ node }) => node === 'a')
    const voter = startLoneVoter({ ...record, view: viewOf(6, { members, ghosts: [ghost] }) })
    voter.pass(1400)
    lead(voter).hear('a', installed)
    voter.pass(1900)
    expect(voter.machine.activeEpoch).toBe(0)
    voter.pass(20)
    expect(voter.machine.activeEpoch).toBe(6)
  })
})

describe('a member that does not install the view', () => {
  it('is evicted by the next one when its time is up, and not before', () => {
    const [voter] = leadIn(viewOf(6), nobody)
    voter.hear('a', installed)
    const proposals = (ms: number) =>
      said(voter.pass(ms)).flatMap(([, body]) => ('view' in body && 'kind' in body ? [body] : []))
    const isProposal = (body: { kind: string }): boolean => body.kind === 'propose'
    expect(proposals(1499).some(isProposal)).toBe(false)
    expect(proposals(200).find(isProposal)).toMatchObject({
      view: { reason: 'c evicted: did not install the view in time', ghosts: [ghost] },
    })
  })
})

const isToldActive = (orders: readonly unknown[]): boolean =>
  orders.some((order) => (order as { kind: string }).kind === 'activated')

describe('the news that a view is active', () => {
  const news = { kind: 'activate', active: 6 }

  it('is told once, and support in that view is asked for at once', () => {
    const voter = createLoneVoter()
    voter.hear('a', { kind: 'view', view: viewOf(6), active: 5 })
    voter.pass(1)
    const orders = [...voter.hear('a', news), ...voter.pass(1)]
    expect(orders).toContainEqual({ kind: 'activated', epoch: 6 })
    expect(said(orders).filter(([, body]) => 'sequence' in body).length).toBeGreaterThan(0)
    expect(isToldActive(voter.hear('c', news))).toBe(false)
  })

  it('is not told to a process without a place in that view', () => {
    const view = viewOf(4, { members: [] })
    const disk = { format: 1, cluster: 'test', node: 'b', storageId: 'disk-b' } as const
    const outside = startLoneVoter({ ...disk, view })
    expect(isToldActive(outside.hear('a', { kind: 'activate', active: 4 }))).toBe(false)
    expect(outside.machine.activeEpoch).toBe(4)
  })
})

describe('the news that an earlier view was active', () => {
  it('does not end the way of the present one', () => {
    const [voter] = leadIn(viewOf(7), nobody)
    voter.hear('a', { kind: 'activate', active: 6 })
    for (const node of ['a', 'c']) voter.hear(node, { kind: 'installed', installed: 7 })
    voter.pass(3100)
    expect(voter.machine.activeEpoch).toBe(7)
  })
})

describe('a view that is known to be active before it is known itself', () => {
  it('may take over as soon as it is installed', () => {
    const voter = createLoneVoter()
    const beat = { kind: 'heartbeat', sequence: 1, active: 6, suspects: [], lateness: 0 }
    expect(isToldActive(voter.hear('a', beat, { epoch: 6 }))).toBe(false)
    const orders = voter.hear('a', { kind: 'view', view: viewOf(6), active: 5 })
    expect(orders).toContainEqual({ kind: 'activated', epoch: 6 })
  })
})

describe('support', () => {
  const support = { kind: 'support', supported: processOf('b').incarnation, active: 5 }

  it('of a quorum is the lease, from when the heartbeat left', () => {
    const voter = createLoneVoter()
    const [beat] = said(voter.pass(1)).filter(([, body]) => 'sequence' in body)
    if (beat === undefined) throw new Error('the voter sent no heartbeat')
    const { sequence: echo } = beat[1] as Body & { sequence: number }
    const { now } = voter
    voter.pass(100)
    expect(voter.machine.mayContinue(voter.now)).toBe(false)
    voter.hear('a', { ...support, echo }, { storageId: 'disk-old' })
    expect(voter.machine.mayContinue(voter.now)).toBe(false)
    voter.hear('a', { ...support, echo })
    expect(voter.machine.mayTakeOver(voter.now)).toBe(true)
    const end = voter.now + voter.machine.leaseRemaining(voter.now)
    expect(Math.abs(now + leaseMs(TIMING_DEFAULT) - end)).toBeLessThan(2)
    expect([end - 1, end].map((at) => voter.machine.mayContinue(at))).toEqual([true, false])
    // A view is active in which this member may have no place.
    voter.hear(
      'a',
      { kind: 'heartbeat', sequence: 1, active: 6, suspects: [], lateness: 0 },
      { epoch: 6 },
    )
    expect(voter.machine.mayContinue(voter.now)).toBe(false)
  })

  it('and heartbeats bring the news that a view is active, of no view that the sender lacks', () => {
    const beat = { kind: 'heartbeat', sequence: 1, suspects: [], lateness: 0 }
    for (const message of [beat, { ...support, echo: 0 }]) {
      const voter = createLoneVoter()
      voter.hear('a', { kind: 'commit', ballot: { round: 20, node: 'a' }, view: viewOf(6) })
      voter.hear('a', { ...message, active: 6 }, { epoch: 5 })
      voter.hear('a', { ...message, active: 7 })
      expect(voter.machine.activeEpoch).toBe(5)
      voter.hear('a', { ...message, active: 6 })
      expect(voter.machine.activeEpoch).toBe(6)
    }
  })
})
