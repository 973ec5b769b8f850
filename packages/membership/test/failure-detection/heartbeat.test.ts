import { describe, expect, it } from 'vitest'
import {
  ballotIn,
  createLoneVoter,
  type LoneVoter,
  said,
  startLoneVoter,
  viewOf,
} from '../world/lone-voter.ts'
import { introduction, nobody, roles } from '../world/roles.ts'

/** To whom a process shows that it lives, and what it says of others. */
function beatsOf(orders: readonly unknown[]): readonly (readonly [string, object])[] {
  return said(orders).filter(([, body]) => 'sequence' in body)
}

interface Beat {
  readonly suspects: readonly string[]
  readonly lateness: number
}

const isSameBeat = (a: object, b: object = {}): boolean =>
  'sequence' in a && 'sequence' in b && a.sequence === b.sequence

/** The voter leads in a view without `a`, which founded the cluster. */
function leadWithout(votes: readonly string[]): LoneVoter {
  const voter = createLoneVoter()
  const members = viewOf(6).members.filter(({ node }) => node !== 'a')
  const names = [{ node: 'd', id: 4 }, ...viewOf(6).names.toReversed()]
  const voters = viewOf(6).voters.filter(({ node }) => votes.includes(node))
  voter.hear('c', { kind: 'view', view: viewOf(6, { members, voters, names }), active: 6 })
  const ballot = ballotIn(voter.pass(3100))
  voter.hear('c', { kind: 'pre-vote-granted', ballot })
  voter.hear('c', { kind: 'promise', ballot, outstanding: nobody, introduction })
  expect(voter.role).toBe('leader')
  return voter
}

describe('a heartbeat', () => {
  it('goes to everybody in the view, each half second', () => {
    const voter = createLoneVoter()
    voter.pass(1)
    const beats = beatsOf(voter.pass(1000))
    expect(beats.map(([to]) => to)).toEqual(['a', 'c', 'a', 'c'])
    const witness = { node: 'w', storageId: 'disk-w', votes: 1, address: 'addr-w' }
    const voters = [...viewOf(6).voters, witness]
    voter.hear('a', { kind: 'view', view: viewOf(6, { voters }), active: 5 })
    const to = { node: 'w', address: 'addr-w' }
    expect(voter.pass(1)).toContainEqual(expect.objectContaining({ kind: 'send', to }))
  })

  it('of a leader also calls the listed peer `e`, and the node that founded the cluster and has neither place nor vote', () => {
    const called = (voter: LoneVoter): readonly string[] => {
      const beats = beatsOf(voter.pass(600))
      const last = beats.at(-1)?.[1]
      return beats.flatMap(([to, body]) => (isSameBeat(body, last) ? [to] : [])).sort()
    }
    expect(called(leadWithout(['b', 'c']))).toEqual(['a', 'c', 'e'])
    expect(called(leadWithout(['a', 'b', 'c']))).toEqual(['a', 'c', 'e'])
    expect(called(roles.leader())).toEqual(['a', 'c', 'e'])
    const follower = createLoneVoter()
    const [members, voters] = [viewOf(6).members.slice(1), viewOf(6).voters.slice(1)]
    follower.hear('c', { kind: 'view', view: viewOf(6, { members, voters }), active: 6 })
    expect(called(follower)).toEqual(['c'])
  })

  it('names who is silent, unless its sender runs late itself', () => {
    const voter = createLoneVoter()
    const suspectsAfter = (ms: number): object | undefined =>
      beatsOf(voter.passAlone(ms)).at(-1)?.[1]
    expect(suspectsAfter(1400)).toMatchObject({ suspects: [], lateness: 0 })
    expect(suspectsAfter(700)).toMatchObject({ suspects: ['a', 'c'] })
    // It asks for votes ten times a second, and each time it is late.
    const late = roles.candidate()
    late.machine.handle({ kind: 'unreachable', node: 'a' }, late.now)
    let { now } = late
    for (let turn = 0; turn < 40; turn += 1) {
      now = Math.max(now, late.machine.deadline() ?? now) + 200
      late.machine.handle({ kind: 'tick' }, now)
    }
    const beats = beatsOf(late.machine.drain()).map(([, body]) => body as Beat)
    expect(beats.map(({ lateness }) => lateness)).toContain(3)
    expect(beats.map(({ lateness }) => lateness)).toContain(4)
    for (const { suspects, lateness } of beats) expect(suspects).toEqual(lateness > 3 ? [] : ['a'])
  })

  it('of a stranger is answered by members only', () => {
    const beat = { kind: 'heartbeat', sequence: 1, active: 5, suspects: [], lateness: 0 }
    expect(said(createLoneVoter().hear('d', beat))).toEqual([['d', { kind: 'heard' }]])
    const record = { format: 1, cluster: 'test', node: 'b', storageId: 'disk-new' } as const
    const outside = startLoneVoter({ ...record, view: viewOf(5) })
    expect(said(outside.hear('d', beat))).toEqual([])
  })

  it('is not sent by a process that has no view', () => {
    expect(beatsOf(startLoneVoter(undefined).pass(2000))).toEqual([])
  })
})
