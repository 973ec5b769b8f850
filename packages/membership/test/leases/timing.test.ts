import {
  checkTiming,
  leaseMs,
  TIMING_DEFAULT,
  TIMING_FAST,
  TIMING_WAN,
  waitMs,
} from '@holdfast/membership'
import { describe, expect, it } from 'vitest'
import { nameTiming, parseTiming } from '../../src/model/timing-profiles.ts'

describe('the lengths of the protocol', () => {
  it('of all profiles may be used', () => {
    for (const timing of [TIMING_DEFAULT, TIMING_FAST, TIMING_WAN]) {
      expect(checkTiming(timing)).toEqual([])
    }
  })

  it('end a lease on the fastest voter clock before its promise, for the slowest holder', () => {
    for (const rho of [0, 0.0005, 0.01, 0.1]) {
      const timing = { ...TIMING_DEFAULT, rho }
      // Real length of the lease on a slow clock, and of the promise on a fast one.
      const leaseLasts = (leaseMs(timing) + timing.guardMs) / (1 - rho)
      const promiseLasts = timing.promiseMs / (1 + rho)
      expect(leaseLasts).toBeLessThanOrEqual(promiseLasts + 1e-9)
      // A remaining promise on a slow clock is over when a fast one has waited for it.
      expect(waitMs(timing, 1000) / (1 + rho)).toBeGreaterThanOrEqual(1000 / (1 - rho) - 1e-9)
    }
  })

  it.each<readonly [fault: string, wrong: object, right: object]>([
    ['heartbeatMs must be above 0 and at most 3600000, not 0', { heartbeatMs: 0 }, {}],
    ['notesMs must be above 0 and at most 3600000, not NaN', { notesMs: Number.NaN }, {}],
    [
      'notesMs must be above 0 and at most 3600000, not 3600001',
      { notesMs: 3_600_001 },
      { notesMs: 3_600_000 },
    ],
    ['rho must be 0 to 0.1', { rho: 0.11 }, { rho: 0.1 }],
    ['rho must be 0 to 0.1', { rho: -0.01 }, { rho: 0 }],
    ['suspectMs must be at least 2 heartbeatMs', { suspectMs: 999 }, { suspectMs: 1000 }],
    ['suspectMs must be below promiseMs', { suspectMs: 3000 }, { suspectMs: 2999 }],
    [
      'promiseMs must be at least 4 heartbeatMs',
      { suspectMs: 1000, promiseMs: 1999 },
      { suspectMs: 1000, promiseMs: 2000 },
    ],
    ['the lease must exceed 2 heartbeatMs', { rho: 0, guardMs: 2000 }, { rho: 0, guardMs: 1999 }],
    ['retryMs must not exceed heartbeatMs', { retryMs: 501 }, { retryMs: 500 }],
  ])('are refused when they contradict each other: %s', (fault, wrong, right) => {
    expect(checkTiming({ ...TIMING_DEFAULT, ...wrong })).toEqual([fault])
    expect(checkTiming({ ...TIMING_DEFAULT, ...right })).toEqual([])
  })
})

describe('a timing in words', () => {
  it.each([
    ['default', TIMING_DEFAULT],
    ['wan', TIMING_WAN],
    ['fast promiseMs=2000', { ...TIMING_FAST, promiseMs: 2000 }],
    ['default promiseMs=4000 rho=0.02', { ...TIMING_DEFAULT, promiseMs: 4000, rho: 0.02 }],
  ])('has the nearest name and what differs: %s', (words, timing) => {
    expect(nameTiming(timing)).toBe(words)
    expect(parseTiming(words.split(' '))).toEqual(timing)
  })

  it.each(['', 'constructor', 'fast x=1', 'fast rho', 'fast rho=', 'fast rho=0=1'])(
    'is refused when it says "%s"',
    (words) => expect(parseTiming(words.split(' '))).toBeUndefined(),
  )
})
