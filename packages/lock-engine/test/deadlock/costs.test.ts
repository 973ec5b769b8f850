// @module-tag slow
/** The search costs the same on any machine: the tests count the locks, parties and edges that it reads. */
import { describe, expect, test } from 'vitest'
import { createLockEngine, type EngineOutput } from '../../src/index.ts'
import type { LockMode } from '../../src/model/messages.ts'
import { openFirstView } from '../harness/first-view.ts'

/** The bound for one turn of the engine, from `search-limits.ts`. */
const looksPerTurnMax = 1_000

interface Cost {
  readonly looks: number
  /** The number of ticks in which there was something to do. */
  readonly turns: number
}

interface Crowd {
  readonly holders: number
  readonly holding: LockMode
  readonly waiters: number
  /** Each session has another lock that somebody waits for, so it may be on a cycle. */
  readonly isBusy?: boolean
  readonly isAlone?: boolean
  readonly hasOwners?: boolean
}

/** Starts one node with a session for each lock. Then half a minute passes without calls. */
function costOf(blockerGroup: Crowd): Cost {
  const {
    holders,
    holding,
    waiters,
    isBusy = false,
    isAlone = false,
    hasOwners = false,
  } = blockerGroup
  const engine = createLockEngine()
  openFirstView(engine)
  let calls = 0
  const request = (session: number, lock: number, name: string, mode: LockMode): void => {
    calls += 1
    const plain = { noQueue: false, useValue: false, notify: false, alone: isAlone }
    const resource = { space: 's', name }
    const call = {
      kind: 'request',
      call: calls,
      lock,
      mode,
      resource,
      ...plain,
      ...(hasOwners && { owner: `${session}` }),
    } as const
    engine.handle({ kind: 'call', session, call }, 0)
  }
  for (let session = 1; session <= holders + waiters; session += 1) {
    engine.handle({ kind: 'session-opened', session, label: '' }, 0)
    if (session <= holders) {
      request(session, 1, 'hot', holding)
      continue
    }
    if (isBusy) request(session, 2, `own-${session}`, 'EX')
    request(session, 1, 'hot', 'EX')
  }
  if (isBusy) {
    const last = holders + waiters + 1
    engine.handle({ kind: 'session-opened', session: last, label: '' }, 0)
    for (let session = holders + 1; session < last; session += 1) {
      request(last, session, `own-${session}`, 'EX')
    }
  }
  engine.drain()
  let [looks, turns] = [0, 0]
  for (let at = engine.deadline(); at !== undefined && at <= 30_000; at = engine.deadline()) {
    engine.handle({ kind: 'tick' }, Math.max(1, at))
    turns += 1
    looks += engine.drain().reduce(looksIn, 0)
  }
  return { looks, turns }
}

function looksIn(sum: number, output: EngineOutput): number {
  if (output.kind !== 'observed') return sum
  return output.fact.kind === 'deadlock-search' ? sum + output.fact.looks : sum
}

describe('calls that wait in peace', () => {
  test('of parties that have nothing else cost nothing', () => {
    const blockerGroup = { holders: 1, holding: 'EX', waiters: 10_000, isAlone: true } as const
    expect(costOf(blockerGroup)).toEqual({ looks: 0, turns: 0 })
  })

  test('of sessions that have nothing else are asked for once', () => {
    const { looks } = costOf({ holders: 1, holding: 'EX', waiters: 10_000 })
    expect(looks / 10_000).toBeLessThan(3)
  })

  test('of sessions that others wait for are read once, in short turns', () => {
    const { looks, turns } = costOf({ holders: 1, holding: 'EX', waiters: 3_000, isBusy: true })
    expect(looks / 3_000).toBeLessThan(100)
    expect(looks / turns).toBeLessThanOrEqual(looksPerTurnMax)
  })
})

test.each([false, true])(
  'a crowd of holders costs a few looks for each, and not as many as calls wait for it (owners: %s)',
  (hasOwners) => {
    const waiters = { holding: 'PR', waiters: 1_000, isBusy: true, hasOwners } as const
    const few = costOf({ ...waiters, holders: 10 })
    const many = costOf({ ...waiters, holders: 10_000 })
    expect(few.looks / 1_000).toBeLessThan(50)
    expect((many.looks - few.looks) / 10_000).toBeLessThan(7)
  },
)
