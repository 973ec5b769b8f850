import type { View } from '@holdfast/membership'
import { describe, expect, it } from 'vitest'
import { isOutranked, yieldsTo } from '../../src/model/cluster-precedence.ts'
import {
  createLoneVoter,
  type LoneVoter,
  said,
  startLoneVoter,
  viewOf,
} from '../world/lone-voter.ts'

/** Two clusters of one name: which one stays, and what a voter does that meets the other one. */
const own = viewOf(5)
const namesake = (change: Partial<View> = {}): View => viewOf(5, { clusterId: 'y', ...change })

/** A cluster whose nodes have other names. */
const strangers = (change: Partial<View> = {}): View => {
  const rename = <T extends { readonly node: string }>(rows: readonly T[]): T[] =>
    rows.map((row) => ({ ...row, node: { a: 'd', b: 'e', c: 'f' }[row.node] ?? row.node }))
  const [members, voters, names] = [rename(own.members), rename(own.voters), rename(own.names)]
  return namesake({ members, voters, names, ...change })
}

describe('of two clusters with one name', () => {
  it.each([
    ['the one that has known more nodes stays', {}, { lastId: 4 }],
    [
      'the one with the smaller identity stays when both have known as many',
      { clusterId: 'z' },
      {},
    ],
    [
      'one that was founded in the place of the other stays, however small',
      { lastId: 9 },
      { replaces: ['x'], lastId: 1 },
    ],
  ])('%s', (_, less, more) => {
    const [loser, winner] = [viewOf(5, less), namesake(more)]
    expect([isOutranked(loser, winner), isOutranked(winner, loser)]).toEqual([true, false])
    expect([yieldsTo(loser, winner), yieldsTo(winner, loser)]).toEqual([true, false])
  })

  it('neither gives way when no name is in both', () => {
    expect(yieldsTo(own, strangers({ lastId: 9 }))).toBe(false)
    const withFormerMember = [...strangers().names, { node: 'a', id: 4 }]
    expect(yieldsTo(own, strangers({ lastId: 9, names: withFormerMember }))).toBe(true)
  })
})

describe('a voter that is told the view of another cluster with its name', () => {
  const tell = (voter: LoneVoter, from: string, view: View): readonly unknown[] =>
    voter.hear(from, { kind: 'view', view, active: 5 }, { clusterId: view.clusterId })
  const endOf = (orders: readonly unknown[]): readonly object[] =>
    (orders as { kind: string }[]).filter(({ kind }) => ['evicted', 'halted'].includes(kind))

  it('moves to it when its own cluster gives way, however it is told', () => {
    for (const body of [
      { kind: 'view', active: 5 },
      { kind: 'commit', ballot: { round: 20, node: 'a' } },
    ]) {
      const voter = createLoneVoter()
      const view = namesake({ lastId: 4 })
      const orders = voter.hear('a', { ...body, view }, { clusterId: view.clusterId })
      expect(endOf(orders)).toMatchObject([{ kind: 'evicted' }])
      expect(voter.disk?.view?.clusterId).toBe('y')
      expect(voter.disk?.accepted).toBeUndefined()
      expect(voter.disk?.storageId).toMatch(/^[0-9a-f]{16}$/)
    }
  })

  it('says nothing more in the name of the cluster that it left', () => {
    const voter = createLoneVoter()
    voter.hangDisk()
    voter.hear('c', { kind: 'prepare', ballot: { round: 20, node: 'c' } })
    expect(endOf(tell(voter, 'a', namesake({ lastId: 4 })))).toEqual([])
    // The promise that waited for the first write is void. The second one has the other cluster's view.
    expect(voter.answerDisk()).toMatchObject([{ kind: 'store' }])
    expect(voter.answerDisk()).toMatchObject([{ kind: 'evicted' }])
  })

  it('ends also when its disk fails meanwhile', () => {
    const voter = createLoneVoter()
    voter.hangDisk()
    tell(voter, 'a', namesake({ lastId: 4 }))
    voter.machine.handle({ kind: 'store-failed', write: 1, reason: 'disk full' }, voter.now)
    expect(voter.machine.drain()).toMatchObject([{ kind: 'evicted' }])
  })

  it('sends its own view when the other one gives way', () => {
    const orders = tell(createLoneVoter(), 'a', namesake({ lastId: 2 }))
    const reason = 'of another cluster with the same name'
    expect(orders[0]).toEqual({ kind: 'observed', fact: { kind: 'rejected', from: 'a', reason } })
    expect(endOf(orders)).toEqual([])
    expect(said(orders)).toMatchObject([['a', { kind: 'view', view: { clusterId: 'x' } }]])
  })

  it('does not listen to a node that does not belong to that cluster', () => {
    const orders = tell(createLoneVoter(), 'd', namesake({ replaces: ['x'] }))
    expect(endOf(orders)).toEqual([])
  })

  it('does not move for a process that has only read that view from its disk', () => {
    expect(endOf(tell(createLoneVoter(), 'a', namesake({ lastId: 4, members: [] })))).toEqual([])
  })

  const record = { format: 1, cluster: 'test', node: 'b', storageId: 'disk-b', view: own } as const

  it.each([
    ['halts', {}, {}, ['halted']],
    ['moves when it has no disk', { inMemory: true }, {}, ['evicted']],
    ['waits as a witness', { joinAs: 'witness' }, {}, []],
    ['waits when it has just moved from there', {}, { formerEra: 5 }, []],
  ] as const)('at its start, and meets a smaller one that runs, %s', (_, options, more, ends) => {
    const voter = startLoneVoter({ ...record, ...more }, 'b', options)
    expect(endOf(tell(voter, 'a', namesake({ lastId: 2 })))).toMatchObject(
      ends.map((kind) => ({ kind })),
    )
  })

  it('has no vote any more when it comes back, because it has forgotten what it had accepted', () => {
    const leaving = startLoneVoter(record, 'b', { inMemory: true })
    const ballot = { round: 20, node: 'a' }
    const accepts = (voter: LoneVoter, view: View): boolean =>
      JSON.stringify(said(voter.hear('a', { kind: 'propose', ballot, view }))).includes(
        '"accepted"',
      )
    expect(accepts(leaving, viewOf(6))).toBe(true)
    tell(leaving, 'a', namesake({ lastId: 2 }))
    const returning = startLoneVoter(leaving.disk, 'b', { inMemory: true })
    tell(returning, 'c', own)
    expect(returning.disk).toMatchObject({ view: own })
    expect(returning.disk?.storageId).toMatch(/^memory-/)
    const back = startLoneVoter(returning.disk, 'b', { inMemory: true })
    expect(accepts(back, viewOf(6, { reason: 'another view' }))).toBe(false)
  })

  it('remembers the era of the cluster that it gave up until it is admitted', () => {
    const voter = startLoneVoter({
      format: 1,
      cluster: 'test',
      node: 'b',
      storageId: 'disk-b',
      view: own,
      formerEra: 9,
    })
    voter.hear('a', { kind: 'view', view: viewOf(6, { members: [] }), active: 6 })
    expect(voter.disk).toMatchObject({ formerEra: 9, view: { epoch: 6 } })
  })

  it('halts for a larger cluster of strangers only if its operator names one of them', () => {
    const larger = strangers({ lastId: 9 })
    const orders = tell(createLoneVoter(), 'd', larger)
    expect([...endOf(orders), ...said(orders)]).toEqual([])
    expect(endOf(tell(createLoneVoter(), 'e', larger))).toMatchObject([
      {
        kind: 'halted',
        reason:
          "e belongs to another cluster called test; this node's cluster has a, b, c. Both clusters " +
          'would grant the same locks, so this node stops. To make it part of the other cluster, ' +
          'start it with an empty data folder and `join`. To keep both clusters, rename one',
      },
    ])
    expect(endOf(tell(createLoneVoter(), 'e', strangers({ lastId: 2 })))).toEqual([])
  })
})
