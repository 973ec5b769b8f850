import { describe, expect, test } from 'vitest'
import { plague, quantile } from './greedy/plague.ts'
import { isSweep } from './sweep.ts'

// These are bounds of speed, which need a quiet machine.
describe.runIf(isSweep)(
  'a modest client beside greedy ones keeps its lock, and waits for little more than one turn',
  () => {
    test('60,000 requests and unlocks at once, over four connections', async () => {
      const greed = { what: 'pairs', connections: 4, calls: 15_000, locks: 0 } as const
      const { turns, waits, stillHeld } = await plague(greed, 10_000)
      expect(stillHeld).toBe(true)
      // Idle turns would only flatter the node.
      const busy = turns.filter((ms) => ms > 1)
      expect(quantile(busy, 0.9)).toBeLessThan(20)
      // The rest are pauses of the garbage collector, and code that runs for the first time.
      expect(turns.at(-1)).toBeLessThan(100)
      expect(waits.at(-1)).toBeLessThan(80)
    })

    // The driver cannot cut short what the lock engine does for one of these calls, so
    // the bounds are wider.
    test.each([
      ['requests that tell 2,000 holders', 'telling holders', 64, 2_000],
      ['queries that match nothing', 'queries', 600, 2_000],
      ['queries whose answers are not read', 'not reading', 100, 1_000],
    ] as const)('%s', async (_, what, calls, locks) => {
      const { turns, waits, stillHeld } = await plague(
        { what, connections: 2, calls, locks },
        1_500,
      )
      expect(stillHeld).toBe(true)
      expect(turns.at(-1)).toBeLessThan(180)
      expect(waits.at(-1)).toBeLessThan(250)
    })
  },
)
