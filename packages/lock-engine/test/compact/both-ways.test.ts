// @module-tag slow
import { expect, test } from 'vitest'
import { liveTwice } from './both-ways.ts'

test.each([1, 3])('compact locks make no difference to anybody, with %i nodes', (nodes) => {
  let compact = 0
  for (let life = 0; life < 30; life += 1) {
    const { fault, steps, compact: count } = liveTwice({ seed: `twins-${life}`, nodes, steps: 120 })
    if (fault !== undefined) expect.fail([`life ${life}:`, ...steps, fault].join('\n'))
    compact += count
  }
  // On average there was at least one compact lock after every second step.
  expect(compact).toBeGreaterThan((30 * 120) / 2)
})
