import { expect, test } from 'vitest'
import { shortenForDrift } from '../../src/machine/sessions/client-clocks.ts'

/** What every client makes of a length that it is told, by its own clock. */
const reckonedByClient = (told: number): number => (told * 0.99) / 1.01

test.each([0, 0.01, 0.05, 0.1])(
  'the slowest client stops before the fastest node, at rho %d',
  (rho) => {
    const length = 2000
    const clientTrustsMs = reckonedByClient(shortenForDrift(length, rho)) / (1 - rho)
    const nodeKeepsMs = length / (1 + rho)
    expect(clientTrustsMs).toBeLessThanOrEqual(nodeKeepsMs + 1e-9)
    expect(clientTrustsMs).toBeGreaterThan(nodeKeepsMs * 0.97)
  },
)
