import { describe, expect, it } from 'vitest'
import { leadIn, membersWith, ordersAfter, report } from '../world/reports.ts'
import { lead } from '../world/roles.ts'

/** Whom a leader evicts when members report that they do not hear each other. */
describe('a bad link between two members', () => {
  const equal = membersWith({ a: 1, b: 1, c: 1 })

  it.each([
    ['the younger one, among equals', equal, { a: 'c', c: '' }, 'c'],
    ['the one with fewer votes', membersWith({ a: 1, b: 2, c: 2 }), { a: 'c', c: 'a' }, 'a'],
    ['never the leader', membersWith({ a: 3, b: 1, c: 3 }), { a: 'b', c: '' }, 'a'],
    [
      'two rather than one that the quorum needs',
      membersWith({ a: 1, b: 1, c: 4, d: 1 }),
      { a: 'c', c: '', d: 'c' },
      'ad',
    ],
  ])('costs the cluster %s', (_, view, silence, evicted) => {
    expect(report(leadIn(view), silence, 4000)).toBe(evicted)
  })

  it('costs nobody when it heals within two suspicion times, again and again', () => {
    const voter = leadIn(equal)
    for (let turn = 0; turn < 3; turn += 1) {
      expect(report(voter, { a: 'c', c: '' }, 2900)).toBe('')
      expect(report(voter, { a: '', c: '' }, 200)).toBe('')
    }
    expect(report(voter, { a: 'c', c: '' }, 3000)).toBe('')
    expect(report(voter, { a: 'c', c: '' }, 100)).toBe('c')
  })

  it('costs nobody for what an earlier leader saw', () => {
    const voter = leadIn(equal)
    report(voter, { a: 'c', c: '' }, 2900)
    voter.hear('a', { kind: 'preempted', promised: { round: 50, node: 'a' } })
    expect(report(lead(voter), { a: 'c', c: '' }, 2900)).toBe('')
  })

  it('costs only the one that dies meanwhile, although the other has fewer votes', () => {
    const voter = leadIn(membersWith({ a: 1, b: 4, c: 2 }))
    expect(report(voter, { a: 'c', c: 'a' }, 1600)).toBe('')
    expect(report(voter, { a: 'c' }, 2000)).toBe('c')
  })

  it('makes no member dead that another one still hears, and delays no eviction of a dead one', () => {
    const voter = leadIn(membersWith({ a: 2, b: 1, c: 1, d: 1 }))
    expect(report(voter, { a: 'd', c: '' }, 2000)).toBe('')
    expect(report(voter, { a: 'c' }, 2000)).toBe('c')
  })

  it('is told to operators at most once in 100 ms while the quorum needs both ends', () => {
    const view = membersWith({ a: 2, b: 1, c: 2, d: 2 })
    const absent = { node: 'e', storageId: 'disk-e', votes: 4, address: '' }
    const voter = leadIn({ ...view, voters: [...view.voters, absent] })
    const silence = { a: 'c', c: 'd', d: '' }
    expect(report(voter, silence, 4000)).toBe('')
    const told = ordersAfter(voter, silence, 1000).flatMap((order) => {
      const { fact } = order as { fact?: { kind: string; nodes: readonly string[] } }
      return fact?.kind === 'partial-partition' ? [fact.nodes.join('')] : []
    })
    expect(told).toEqual(Array.from({ length: 10 }, () => ['ac', 'cd']).flat())
  })
})
