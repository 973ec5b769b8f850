import { createClockGuard, createSystemClock, UNNOTICED_MS_MAX } from '@holdfast/driver'
import type { ClockReadings } from '@holdfast/driver/internal'
import { describe, expect, it } from 'vitest'
import { createFakeClock, type FakeClock } from './fake-clock.ts'

/** As on Linux: the time since boot is told in hundredths of a second. */
function steppedBootClock(clock: FakeClock): FakeClock {
  const readings = (): ClockReadings => {
    const read = clock.readings()
    return { ...read, uptime: () => Math.floor(read.uptime() / 10) * 10 }
  }
  return { ...clock, readings }
}

describe('the clock guard', () => {
  it('is quiet while the clocks go together', async () => {
    const clock = createFakeClock()
    const guard = createClockGuard(clock)
    for (let n = 0; n < 100; n += 1) {
      await clock.advance(500)
      expect(guard.check()).toBeUndefined()
    }
  })

  it('notices a suspend at the first look, once, by how much', async () => {
    const clock = createFakeClock()
    const guard = createClockGuard(clock)
    clock.suspend(3_000)
    expect(guard.check()).toBe(3_000)
    expect(guard.check()).toBeUndefined()
    await clock.advance(1_000)
    expect(guard.check()).toBeUndefined()
  })

  it('notices a suspend that the time of day hides', async () => {
    const clock = createFakeClock()
    const guard = createClockGuard(clock)
    await clock.advance(200)
    clock.suspend(3_000)
    clock.setWall(-3_000)
    expect(guard.check()).toBe(3_000)
  })

  it('notices short suspends that add up, by the boot clock', async () => {
    const clock = createFakeClock()
    const guard = createClockGuard(clock)
    const found: (number | undefined)[] = []
    for (let n = 0; n < 30; n += 1) {
      await clock.advance(11_000)
      clock.suspend(20)
      found.push(guard.check())
    }
    expect(found.filter((lost) => lost !== undefined)).toEqual([
      60, 60, 60, 60, 60, 60, 60, 60, 60, 60,
    ])
  })

  it('takes a time of day that is set forward for lost time', () => {
    const clock = createFakeClock()
    const guard = createClockGuard(clock)
    clock.setWall(51)
    expect(guard.check()).toBe(51)
  })

  it('is quiet when the time of day is set back, and still awake', () => {
    const clock = createFakeClock()
    const guard = createClockGuard(clock)
    clock.setWall(-60_000)
    expect(guard.check()).toBeUndefined()
    clock.suspend(3_000)
    expect(guard.check()).toBe(3_000)
  })

  it('is quiet when the time of day is slewed', async () => {
    const clock = createFakeClock()
    const guard = createClockGuard(clock)
    for (let n = 0; n < 1_000; n += 1) {
      await clock.advance(1_000)
      clock.setWall(0.5)
      expect(guard.check()).toBeUndefined()
    }
  })

  it('notices each loss that a guard does not cover, wherever the boot clock stands in its step', async () => {
    for (let step = 0; step < 10; step += 1) {
      const clock = steppedBootClock(createFakeClock())
      const guard = createClockGuard(clock)
      await clock.advance(200 + step)
      clock.suspend(UNNOTICED_MS_MAX + 1)
      clock.setWall(-UNNOTICED_MS_MAX - 1)
      expect(guard.check()).toBeGreaterThan(UNNOTICED_MS_MAX - 11)
    }
  })

  it('is quiet when the process is interrupted between the readings of two clocks', async () => {
    const clock = createFakeClock()
    let interruptions = 0
    const readings = (): ClockReadings => {
      const read = clock.readings()
      interruptions += 1
      return interruptions % 3 === 0 ? { ...read, wall: read.wall + 500 } : read
    }
    const guard = createClockGuard({ ...clock, readings })
    for (let n = 0; n < 100; n += 1) {
      await clock.advance(150)
      expect(guard.check()).toBeUndefined()
    }
  })

  it('seldom reads the boot clock', async () => {
    const clock = createFakeClock()
    const guard = createClockGuard(clock)
    const before = clock.bootReads
    for (let n = 0; n < 1_000; n += 1) {
      await clock.advance(1)
      guard.check()
    }
    expect(clock.bootReads - before).toBeLessThanOrEqual(11)
  })

  it('is quiet on the clocks of this machine', () => {
    const guard = createClockGuard(createSystemClock())
    for (let n = 0; n < 1_000; n += 1) expect(guard.check()).toBeUndefined()
  })
})
