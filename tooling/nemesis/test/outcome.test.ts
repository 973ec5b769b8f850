import { describe, expect, test } from 'vitest'
import type { Event } from '../src/history/event.ts'
import { judgeRun } from '../src/run/outcome.ts'
import { formatOutcome } from '../src/run/report.ts'
import type { InjectedFault } from '../src/run/run.ts'
import { use } from './checkers/made-up.ts'

/** A name that clients always want, used every 10 ms but for a pause from 1,000 to 4,000. */
const calm = Array.from({ length: 500 }, (_, index) => index * 10)
  .filter((at) => at <= 1_000 || at >= 4_000)
  .flatMap((at) => use({ client: 'c1', name: 'desk-1', held: [at, at + 2], token: at + 1 }))

const others = ['desk-2', 'desk-3', 'desk-4', 'desk-5', 'desk-6'].flatMap((name) =>
  Array.from({ length: 100 }, (_, index) => index * 50).flatMap((at) =>
    use({ client: 'c2', name, held: [at, at + 2], token: at + 1 }),
  ),
)

const starts: readonly Event[] = [
  { kind: 'started', at: 0, client: 'c1', isLocal: true, hasLoopback: true },
  { kind: 'started', at: 0, client: 'c2', isLocal: false, hasLoopback: false },
]
const atHome = calm.map((event) =>
  event.kind === 'granted' ? { ...event, isAtHome: true } : event,
)

const onLink = others.map((event) =>
  event.kind === 'granted' ? { ...event, isOnLink: true } : event,
)

const history = [...starts, ...atHome, ...onLink]
const kill: InjectedFault = {
  fault: 'kill',
  proof: 'n1 ended by SIGKILL',
  beganAt: 900,
  endedAt: 4_000,
  wellAt: 4_500,
  restarted: [],
}

describe('the outcome of a run', () => {
  test('is green when nothing is wrong, and tells how long a name stalled', () => {
    const outcome = judgeRun(history, [kill], undefined)
    expect(outcome.isGreen).toBe(true)
    expect(outcome.faults[0]).toMatchObject({ standstillMs: 3_000, wellAfterMs: 500 })
    expect(formatOutcome(outcome)).toMatch(/^1 faults, \d+ grants, 0 failed calls, 0 violations$/m)
  })

  test('is red when a fault was not proven, when nothing was played, or nothing was granted', () => {
    expect(judgeRun(history, [kill], 'no frame was lost').isGreen).toBe(false)
    expect(judgeRun(history, [], undefined).isGreen).toBe(false)
    expect(judgeRun([], [kill], undefined).isGreen).toBe(false)
  })

  test('tells how many clients were of which kind', () => {
    expect(formatOutcome(judgeRun(history, [kill], undefined))).toContain(
      '1 local clients (201 grants over loopback), 1 remote clients',
    )
  })

  test('is red when a local client was not really one, or never used its own node', () => {
    const odd: Event = { kind: 'started', at: 0, client: 'c3', isLocal: true, hasLoopback: false }
    expect(judgeRun([...history, odd], [kill], undefined)).toMatchObject({
      isGreen: false,
      error: 'the local client c3 was not on loopback',
    })
    expect(judgeRun([...starts, ...calm, ...others], [kill], undefined)).toMatchObject({
      isGreen: false,
      error: 'no lock was granted over loopback',
    })
  })

  test('is red when no client has opened a link', () => {
    expect(judgeRun([...starts, ...atHome, ...others], [kill], undefined)).toMatchObject({
      isGreen: false,
      error: 'no lock was granted on a link',
    })
  })

  test('counts a violation and a failed call for the fault in which they happened', () => {
    const intruder = use({ client: 'c3', name: 'desk-1', held: [4_200, 4_290], token: 1 })
    const line = { client: 'c4', call: 0 } as const
    const failed: readonly Event[] = [
      { ...line, kind: 'asked', at: 940, name: 'desk-1', mode: 'EX' },
      { ...line, kind: 'ended', at: 950, failure: 'lock-lost' },
    ]
    const outcome = judgeRun([...history, ...intruder, ...failed], [kill], undefined)
    expect(outcome.isGreen).toBe(false)
    expect(outcome.faults[0]?.violations).toBe(outcome.violations.length)
    expect(outcome.faults[0]?.failedCalls).toEqual({ 'lock-lost': 1 })
  })
})
