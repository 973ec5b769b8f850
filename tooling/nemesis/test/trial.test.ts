import { describe, expect, test } from 'vitest'
import type { Observation } from '../src/client/rival.ts'
import {
  formatRound,
  formatTotals,
  judgeTrial,
  phaseOf,
  ROUNDS,
  type Round,
  TITLES,
} from '../src/run/trial-rounds.ts'

const seen: Observation = { hasLoopback: true, node: 'n2', isLost: false, failures: [] }

function round(waiter: Partial<Observation>): Round {
  const holder = { ...seen, grantedAt: 0, trustedUntil: 70_000 }
  const cut = { moment: phaseOf(1), cutAt: 1_000, lostFrames: 60 }
  return { number: 1, ...cut, holder, waiter: { ...seen, ...waiter } }
}

describe('the trial local-holder', () => {
  const good = round({ grantedAt: 70_001 })
  const early = round({ grantedAt: 3_000, trustedUntil: 4_500 })

  test('is green when the waiter gets the lock after the trust of the holder', () => {
    expect(judgeTrial([good], undefined).isGreen).toBe(true)
  })

  test('is red with two holders, or with a waiter that is never served', () => {
    expect(judgeTrial([good, early], undefined).isGreen).toBe(false)
    expect(formatRound(early)).toContain('TWO HOLDERS, 1500 ms')
    expect(judgeTrial([good, round({})], undefined).isGreen).toBe(false)
  })

  test('is red when a cut was not proven, or nothing was played', () => {
    expect(judgeTrial([good], 'no frame of n1 was lost').isGreen).toBe(false)
    expect(judgeTrial([], undefined).isGreen).toBe(false)
  })

  test('cuts at another phase of heartbeats and of pings in each round', () => {
    const moments = Array.from({ length: ROUNDS }, (_, index) => phaseOf(index))
    expect(new Set(moments.map(({ beatMs }) => beatMs)).size).toBe(ROUNDS)
    expect(new Set(moments.map(({ pingMs }) => pingMs)).size).toBe(ROUNDS)
  })

  test('reports in 80 columns', () => {
    const totals = formatTotals(judgeTrial([early], 'a long error '.repeat(20)))
    const lines = [TITLES, formatRound(early), ...totals.split('\n')]
    expect(lines.filter((line) => line.length > 80)).toEqual([])
  })
})
