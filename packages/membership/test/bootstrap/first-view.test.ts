import { describe, expect, it } from 'vitest'
import {
  ballotIn,
  type LoneVoter,
  processOf,
  said,
  sentTo,
  startLoneVoter,
  viewOf,
} from '../world/lone-voter.ts'
import { nobody } from '../world/roles.ts'

/** The first view, seen from one of the first voters a, b and c. */
const fromFounder = { round: 9, node: 'a' }

/** What this initial voter asks: its ballot, and the list that all must share. */
function questionOf(founder: ReturnType<typeof startLoneVoter>): {
  ballot: object
  founding: string
} {
  const question: object | undefined = said(founder.pass(200)).find(
    ([, body]) => 'founding' in body,
  )?.[1]
  return question as { ballot: object; founding: string }
}

/** The answers to a first view with these voters, beside the disk that the voter has now. */
function answersTo(voter: LoneVoter, change: object, own: object = {}): readonly string[] {
  const storageId = voter.disk?.storageId ?? ''
  const voters = viewOf(1).voters.map((seat) =>
    seat.node === 'b' ? { ...seat, storageId, ...own } : seat,
  )
  const view = viewOf(1, { voters, ...change })
  const orders = voter.hear('a', { kind: 'propose', ballot: fromFounder, view })
  return said(orders).map(([to, body]) => `${to} ${body.kind}`)
}

describe('a first voter', () => {
  it('promises the founder who has the same list, and nobody with another', () => {
    const { founding } = questionOf(startLoneVoter(undefined, 'a'))
    const voter = startLoneVoter(undefined)
    const question = { kind: 'prepare', ballot: fromFounder }
    for (const other of [{}, { founding: 'another' }]) {
      const orders = voter.hear('a', { ...question, ...other })
      const reason = 'another list of first voters, tie breaker, votersMax or timing'
      expect(orders).toEqual([{ kind: 'observed', fact: { kind: 'rejected', from: 'a', reason } }])
    }
    expect(said(voter.hear('a', { ...question, founding }))).toMatchObject([
      ['a', { kind: 'promise', ballot: fromFounder }],
    ])
    const unlisted = startLoneVoter(undefined, 'd')
    expect(said(unlisted.hear('a', { ...question, founding }))).toEqual([])
  })

  it('accepts a first view with its own disk, and exactly the listed voters and votes', () => {
    const fresh = (): LoneVoter => startLoneVoter(undefined)
    const [first, , last] = viewOf(1).voters
    const own = { ...first, node: 'b', storageId: fresh().disk?.storageId }
    expect(answersTo(fresh(), {})).toEqual(['a accepted'])
    expect(answersTo(fresh(), { voters: [last, own, first] })).toEqual(['a accepted'])
    expect(answersTo(fresh(), { voters: [first, own] })).toEqual([])
    expect(answersTo(fresh(), { voters: [first, own, { ...last, node: 'd' }] })).toEqual([])
    expect(answersTo(fresh(), {}, { votes: 2 })).toEqual([])
    expect(answersTo(fresh(), {}, { storageId: 'a lost disk' })).toEqual([])
  })

  it('does not ask for votes before there is a view, unless it is the founder', () => {
    const { founding } = questionOf(startLoneVoter(undefined, 'a'))
    const voter = startLoneVoter(undefined)
    voter.hear('a', { kind: 'prepare', ballot: fromFounder, founding })
    const kinds = said(voter.pass(20_000)).map(([, body]) => body.kind)
    expect(new Set(kinds)).toEqual(new Set(['join']))
  })
})

describe('a first voter that has accepted a first view', () => {
  it('joins another cluster only if its own would give way to it', () => {
    for (const [lastId, installed] of [
      [2, undefined],
      [4, 'y'],
    ] as const) {
      const voter = startLoneVoter(undefined)
      expect(answersTo(voter, {})).toEqual(['a accepted'])
      const view = viewOf(7, { clusterId: 'y', lastId })
      voter.hear('c', { kind: 'view', view, active: 7 }, { clusterId: 'y', epoch: 7 })
      expect(voter.disk?.view?.clusterId).toBe(installed)
    }
  })
})

/** The substitute asks, and proposes with the help of all others; returns how to speak for both of them. */
function speakerFor(voter: LoneVoter): (body: object) => readonly unknown[] {
  const ballot = ballotIn(voter.pass(4000))
  const fromAll = (body: object): readonly unknown[] =>
    ['a', 'c'].flatMap((node) =>
      voter.hear(node, { ballot, outstanding: nobody, ...body }, { storageId: `new-${node}` }),
    )
  fromAll({ kind: 'pre-vote-granted' })
  const introduction = { role: 'member', votes: 1, weight: 1, speaks: 4 }
  // The view that the old cluster may have decided last is none that substitutes go on with.
  const accepted = { ballot: { round: 1, node: 'c' }, view: viewOf(6) }
  expect(said(fromAll({ kind: 'promise', introduction, accepted }))).toMatchObject([
    ['a', { kind: 'propose', view: { replaces: ['x'], members: [] } }],
    ['c', { kind: 'propose' }],
  ])
  return fromAll
}

describe('a voter of a cluster that lost its disks', () => {
  const record = { format: 1, cluster: 'test', node: 'b', view: viewOf(5) } as const
  const inPlaceOfX = { clusterId: 'y', epoch: 1005, lastActive: 1004, replaces: ['x'] }
  const substitute = (): LoneVoter => startLoneVoter({ ...record, storageId: 'disk-new' })

  it('accepts a cluster in the place of its own, unless it still has its disk', () => {
    expect(answersTo(substitute(), inPlaceOfX)).toEqual(['a accepted'])
    expect(answersTo(substitute(), { ...inPlaceOfX, replaces: ['another'] })).toEqual([])
    expect(answersTo(substitute(), inPlaceOfX, { storageId: 'disk-b' })).toEqual([])
    expect(answersTo(startLoneVoter({ ...record, storageId: 'disk-b' }), inPlaceOfX)).toEqual([])
  })

  it('begins again when not all others accept the view that it founds', () => {
    const voter = substitute()
    const isAsking = (orders: readonly unknown[]): boolean => sentTo(orders, 'pre-vote').length > 0
    speakerFor(voter)
    expect(isAsking(voter.pass(1400))).toBe(false)
    expect(isAsking(voter.pass(2000))).toBe(true)
  })

  it('founds that cluster with all others, tells them, and ends', () => {
    const voter = substitute()
    const fromAll = speakerFor(voter)
    const orders = fromAll({ kind: 'accepted' })
    expect(said(orders).map(([to, body]) => [to, body.kind])).toEqual([
      ['a', 'commit'],
      ['c', 'commit'],
    ])
    expect(orders).toContainEqual({ kind: 'evicted', reason: expect.stringContaining('gave way') })
    expect(voter.machine.deadline()).toBeUndefined()
  })
})

describe('the founder', () => {
  const introduction = { role: 'member', votes: 1, weight: 2, speaks: 5 }

  it('asks everybody again until all have answered, then founds with what they said last', () => {
    const founder = startLoneVoter(undefined, 'a')
    const { ballot } = questionOf(founder)
    const promise = { kind: 'promise', ballot, outstanding: nobody, introduction }
    founder.hear('b', promise)
    const newer = { ...introduction, speaks: 6 }
    founder.hear('b', { ...promise, introduction: newer }, { life: 1, address: 'moved' })
    // A node without a disk has no vote.
    founder.hear('c', promise, { storageId: undefined })
    const asked = said(founder.pass(100)).filter(([, body]) => 'founding' in body)
    expect(asked.map(([to]) => to).sort()).toEqual(['b', 'c'])
    const witness = { ...promise, introduction: { ...introduction, role: 'witness' } }
    const proposals = said(founder.hear('c', witness))
    expect(proposals.map(([to]) => to).sort()).toEqual(['b', 'c'])
    const accepted = { kind: 'accepted', ballot, outstanding: nobody }
    expect(said(founder.hear('b', accepted))).toEqual([])
    expect(said(founder.hear('c', accepted))).toMatchObject([
      ['b', { kind: 'commit', view: { epoch: 1 } }],
      ['c', { kind: 'commit', view: { epoch: 1 } }],
    ])
    expect(proposals[0]?.[1]).toMatchObject({
      kind: 'propose',
      ballot,
      view: {
        epoch: 1,
        lastActive: 0,
        protocol: 5,
        members: [
          { node: 'a', id: 1, joined: 1, leaving: false, weight: 1 },
          {
            node: 'b',
            id: 2,
            joined: 1,
            address: 'moved',
            incarnation: '10000000000000bb',
            weight: 2,
          },
        ],
        voters: [{ node: 'a' }, { node: 'b', storageId: 'disk-b', votes: 1 }, { node: 'c' }],
        names: [
          { node: 'a', id: 1 },
          { node: 'b', id: 2 },
        ],
        lastId: 2,
        ghosts: [],
        notes: [],
        reason: 'founded',
      },
    })
  })

  it('proposes a first view again that some have accepted, unless a disk of it is lost', () => {
    for (const lost of [false, true]) {
      const founder = startLoneVoter(undefined, 'a')
      const { ballot } = questionOf(founder)
      const disks = { a: founder.disk?.storageId, b: 'disk-b', c: lost ? 'a lost disk' : 'disk-c' }
      const voters = Object.entries(disks).map(([node, storageId]) => ({
        node,
        storageId: storageId ?? '',
        votes: 1,
        address: '',
      }))
      const before = viewOf(3, { clusterId: 'y', founded: 50, voters, replaces: ['z'] })
      const accepted = { ballot: { round: 3, node: 'a' }, view: before }
      const promise = { kind: 'promise', ballot, outstanding: nobody, introduction }
      founder.hear('b', promise, { life: 1 })
      const [, body] = said(founder.hear('c', { ...promise, accepted }))[0] ?? []
      const inItsPlace = {
        epoch: 4,
        founded: 50,
        members: [{ joined: 4 }, { joined: 4 }, { joined: 4 }],
        ghosts: [processOf('b')],
        replaces: ['y'],
      }
      expect(body).toMatchObject({ kind: 'propose', view: lost ? inItsPlace : before })
    }
  })

  it('goes on with a higher ballot when it was preempted', () => {
    const founder = startLoneVoter(undefined, 'a')
    const { ballot } = questionOf(founder)
    const promised = { round: 2 ** 31, node: 'c' }
    const again = said(founder.hear('b', { kind: 'preempted', promised }))
    expect(again).toMatchObject([
      ['c', { kind: 'prepare', ballot: { round: 2 ** 31 + 1, node: 'a' } }],
      ['b', { kind: 'prepare' }],
    ])
    const late = { kind: 'promise', ballot, outstanding: nobody, introduction }
    expect(said([...founder.hear('b', late), ...founder.hear('c', late)])).toEqual([])
  })
})

it('a founder asks for no promise while it listens for an existing cluster', () => {
  const founder = startLoneVoter(undefined, 'a', { listenMs: 1000 })
  const asks = (ms: number): boolean => JSON.stringify(founder.passAlone(ms)).includes('"prepare"')
  expect([asks(900), asks(300)]).toEqual([false, true])
})
