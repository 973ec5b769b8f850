import { TIMING_DEFAULT } from '@holdfast/membership'
import { describe, expect, it } from 'vitest'
import { createFailureDetector, type FailureDetector } from '../../src/rules/failure-detector.ts'

/** Who is suspected, and when: heartbeats come every 500 ms, and 1500 ms are silence. */
function watching(...nodes: readonly string[]): FailureDetector {
  const detector = createFailureDetector(() => TIMING_DEFAULT)
  const peers = nodes.map((node) => ({ node, incarnation: '1' }))
  detector.watch(peers, 0)
  return detector
}

describe('a peer', () => {
  it('is suspected after 1500 ms of silence, and no more when it speaks', () => {
    const detector = watching('a')
    expect(detector.judge(1499, 0)).toEqual([])
    expect([detector.next(0), detector.silentMs('a', 1500)]).toEqual([1500, 1500])
    expect(detector.judge(1500, 0)).toEqual([{ node: 'a', isSuspect: true }])
    expect(detector.judge(1501, 0)).toEqual([])
    expect([detector.suspects(), detector.isSuspect('a'), detector.next(0)]).toEqual([
      ['a'],
      true,
      undefined,
    ])
    detector.heard('a', 1600)
    expect(detector.judge(1600, 0)).toEqual([{ node: 'a', isSuspect: false }])
    expect([detector.suspects(), detector.isSuspect('a')]).toEqual([[], false])
  })

  it('gets more time when it speaks irregularly, up to three times as much', () => {
    const detector = watching('a')
    const patienceAfter = (now: number): number => {
      detector.heard('a', now)
      return (detector.next(0) ?? 0) - now
    }
    expect(patienceAfter(1400)).toBe(1512.5)
    // A burst says nothing about the heartbeats.
    expect(patienceAfter(1649)).toBe(1512.5)
    expect(patienceAfter(1899)).toBeCloseTo(1604.69, 2)
    expect(patienceAfter(12_000)).toBe(4500)
    const other = watching('a')
    other.heard('a', 10_000)
    other.heard('a', 10_500)
    expect((other.next(0) ?? 0) - 10_500).toBe(4437.5)
  })

  it('is the next to be judged when it is silent for longest, and only while it is watched', () => {
    for (const heard of ['a', 'b']) {
      const detector = watching('a', 'b')
      detector.heard(heard, 100)
      expect(detector.next(0)).toBe(1500)
      detector.watch([{ node: heard, incarnation: '1' }], 200)
      expect(detector.next(0)).toBe(1600)
    }
  })

  it('gets more time from a process that is unwell itself', () => {
    const detector = watching('a')
    expect(detector.next(4)).toBe(3000)
    expect(detector.judge(2999, 4)).toEqual([])
  })

  it('is not blamed for the time in which this process did not run', () => {
    const detector = watching('a')
    detector.forgive(1000, 1200)
    expect(detector.next(0)).toBe(2500)
    detector.forgive(1000, 1200)
    expect(detector.next(0)).toBe(2700)
  })

  it('that is condemned stays suspect until it has started anew', () => {
    const detector = watching('a', 'b')
    detector.condemn('a')
    expect(detector.next(0)).toBe(1500)
    detector.heard('a', 10)
    expect(detector.judge(10, 0)).toEqual([{ node: 'a', isSuspect: true }])
    detector.watch([{ node: 'a', incarnation: '1' }], 20)
    expect([detector.isSuspect('a'), detector.heardForMs('a')]).toEqual([true, 10])
    detector.watch([{ node: 'a', incarnation: '2' }], 30)
    expect([detector.isSuspect('a'), detector.heardForMs('a')]).toEqual([false, 0])
  })

  it('that is not watched is no suspect, and counts as just heard', () => {
    const detector = watching('a')
    detector.heard('x', 10)
    detector.condemn('x')
    expect(detector.judge(10, 0)).toEqual([])
    expect([detector.isSuspect('x'), detector.silentMs('x', 90), detector.heardForMs('x')]).toEqual(
      [false, 0, 0],
    )
  })
})
