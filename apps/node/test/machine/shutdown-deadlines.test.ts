import { TIMING_DEFAULT, TIMING_FAST } from '@holdfast/membership'
import { expect, test } from 'vitest'
import {
  longestSessionLeaseMs,
  ShutdownDeadlines,
} from '../../src/machine/shutdown/shutdown-deadlines.ts'

const LONG = { ...TIMING_DEFAULT, promiseMs: 8_000 }

test('an order that shortens the timing does not let a leaving node go before its promises end', () => {
  let timing = LONG
  const times = new ShutdownDeadlines(
    undefined,
    () => timing.promiseMs,
    () => longestSessionLeaseMs({ timing }),
  )
  times.start(1, 0)
  times.endsDrainTime(3_500)
  const promisedUntil = 3_500 + times.maxLeaseMs(3_500, false)
  timing = TIMING_FAST
  expect(times.mayGo(false, promisedUntil - 1)).toBe(false)
  expect(times.mayGo(false, promisedUntil)).toBe(true)
})

test('a node that begins to leave after such an order stays for the promises from before it', () => {
  const view = { timing: TIMING_FAST, former: { epoch: 2, ...LONG } }
  const times = new ShutdownDeadlines(
    undefined,
    () => 1_000,
    () => longestSessionLeaseMs(view),
  )
  times.start(1, 0)
  expect(times.mayGo(false, 8_000)).toBe(false)
})
