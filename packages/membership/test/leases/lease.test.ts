import { leaseMs, TIMING_DEFAULT } from '@holdfast/membership'
import { describe, expect, it } from 'vitest'
import { LEASE_GRANTS_MAX, SENDS_MAX } from '../../src/model/limits.ts'
import { createLeaseHolder } from '../../src/rules/lease/holder.ts'
import { createSupporter, outstandingFor } from '../../src/rules/lease/supporter.ts'
import { processOf } from '../world/lone-voter.ts'

const timing = TIMING_DEFAULT
const length = leaseMs(timing)
const three = { voters: ['a', 'b', 'c'].map((node) => ({ node, votes: 1 })) }

describe('the lease of a member', () => {
  it('counts from the send that a quorum has echoed, whatever the order of the echoes', () => {
    const lease = createLeaseHolder(timing)
    for (const sequence of [1, 2, 3]) lease.sent(sequence, 100 * sequence)
    lease.refresh(three)
    expect(lease.until).toBeUndefined()
    lease.echoed('a', 3, 310)
    lease.refresh(three)
    expect(lease.until).toBeUndefined()
    lease.echoed('b', 1, 320)
    lease.refresh(three)
    expect(lease.until).toBe(100 + length)
    lease.echoed('b', 2, 330)
    lease.refresh(three)
    expect(lease.until).toBe(200 + length)
    // Late copies take nothing away, and non-members add nothing.
    lease.echoed('a', 1, 340)
    lease.echoed('b', 1, 340)
    lease.echoed('stranger', 3, 340)
    lease.refresh(three)
    expect(lease.until).toBe(200 + length)
    lease.echoed('c', 3, 350)
    lease.refresh(three)
    expect(lease.until).toBe(300 + length)
  })

  it('takes the latest send that a quorum knows, and is never shortened', () => {
    const lease = createLeaseHolder(timing)
    const start = 1_000_000
    lease.sent(1, start)
    lease.sent(2, start + 100)
    lease.echoed('a', 1, start + 110)
    lease.echoed('b', 2, start + 110)
    lease.echoed('c', 2, start + 110)
    lease.refresh(three)
    expect(lease.until).toBe(start + 100 + length)
    lease.onInstall(true, timing)
    lease.echoed('a', 1, start + 120)
    lease.echoed('b', 1, start + 120)
    lease.refresh(three)
    expect(lease.until).toBe(start + 100 + length)
  })

  it('gains nothing from an echo of what was never sent, or was sent too long ago', () => {
    const lease = createLeaseHolder(timing)
    lease.sent(1, 0)
    for (const voter of ['a', 'b', 'c']) lease.echoed(voter, 2, 10)
    lease.refresh(three)
    expect(lease.until).toBeUndefined()
    for (const voter of ['a', 'b', 'c']) lease.echoed(voter, 1, length)
    lease.refresh(three)
    expect(lease.until).toBeUndefined()
    for (const voter of ['a', 'b', 'c']) lease.echoed(voter, 1, length - 1)
    lease.refresh(three)
    expect(lease.until).toBe(length)
  })

  it('remembers only the newest sends', () => {
    const lease = createLeaseHolder(timing)
    for (let sequence = 0; sequence <= SENDS_MAX; sequence += 1) lease.sent(sequence, 0)
    for (const voter of ['a', 'b']) lease.echoed(voter, 0, 1)
    lease.refresh(three)
    expect(lease.until).toBeUndefined()
    for (const voter of ['a', 'b']) lease.echoed(voter, 1, 1)
    lease.refresh(three)
    expect(lease.until).toBe(length)
  })

  it('stands when the voters or the timing change, and is renewed only by new echoes', () => {
    for (const [changed, next] of [
      [false, timing],
      [true, timing],
      [false, { ...timing, promiseMs: 6000 }],
    ] as const) {
      const lease = createLeaseHolder(timing)
      lease.sent(1, 0)
      lease.sent(2, 100)
      lease.echoed('a', 1, 110)
      lease.echoed('b', 1, 110)
      lease.refresh(three)
      lease.echoed('a', 2, 120)
      lease.onInstall(changed, next)
      lease.echoed('b', 2, 130)
      lease.refresh(three)
      const isAsBefore = !changed && next === timing
      expect(lease.until).toBe((isAsBefore ? 100 : 0) + length)
      lease.echoed('a', 2, 140)
      lease.refresh(three)
      expect(lease.until).toBe((next === timing ? 100 : 0) + length)
      lease.sent(3, 200)
      lease.echoed('a', 3, 210)
      lease.echoed('b', 3, 210)
      lease.refresh(three)
      expect(lease.until).toBe(200 + leaseMs(next))
    }
  })

  it('is void at once, with all echoes that are under way', () => {
    const lease = createLeaseHolder(timing)
    lease.sent(1, 0)
    lease.sent(2, 0)
    lease.echoed('a', 1, 1)
    lease.echoed('b', 1, 1)
    lease.refresh(three)
    lease.void()
    expect(lease.until).toBeUndefined()
    lease.refresh(three)
    expect(lease.until).toBeUndefined()
    lease.echoed('a', 2, 2)
    lease.echoed('b', 2, 2)
    lease.refresh(three)
    expect(lease.until).toBeUndefined()
  })
})

describe('the promises of a voter', () => {
  const [a, c] = [processOf('a'), processOf('c')]

  it('run for as long as the longest that was given, and are told by process', () => {
    const supporter = createSupporter(undefined)
    supporter.support(c, 100, 0)
    supporter.support(a, 100, 0)
    supporter.support(a, 50, 10)
    const outstanding = supporter.outstanding(20)
    expect(outstanding).toEqual({
      everyoneMs: 0,
      members: [
        { ...c, ms: 80 },
        { ...a, ms: 80 },
      ],
    })
    expect(outstandingFor(outstanding, a)).toBe(80)
    expect(outstandingFor(outstanding, processOf('a', 1))).toBe(0)
    expect(outstandingFor(outstanding, { ...a, node: 'b' })).toBe(0)
    supporter.support(a, 100, 30)
    expect(supporter.outstanding(99).members).toContainEqual({ ...a, ms: 31 })
    expect(supporter.outstanding(100).members).toEqual([{ ...a, ms: 30 }])
  })

  it('bind towards everybody after a restart, until the longest of before is over', () => {
    const supporter = createSupporter(3000)
    supporter.support(a, 100, 0)
    expect(outstandingFor(supporter.outstanding(0), c)).toBe(3000)
    expect(outstandingFor(supporter.outstanding(0), a)).toBe(3000)
    expect(supporter.outstanding(3000)).toEqual({ everyoneMs: 0, members: [] })
    expect(supporter.outstanding(3001).everyoneMs).toBe(0)
  })

  it('are refused to more processes than the table holds, until others have run out', () => {
    const supporter = createSupporter(undefined)
    for (let life = 0; life < LEASE_GRANTS_MAX; life += 1) {
      const incarnation = life.toString(16).padStart(16, '0')
      expect(supporter.support({ node: 'x', incarnation }, life === 0 ? 10 : 100, 0)).toBe(true)
    }
    expect(supporter.support(a, 100, 5)).toBe(false)
    expect(supporter.support({ node: 'x', incarnation: '0'.repeat(16) }, 5, 5)).toBe(true)
    expect(supporter.support(a, 100, 9)).toBe(false)
    expect(supporter.support(a, 100, 10)).toBe(true)
  })
})
