// @module-tag slow
import { expect, test } from 'vitest'
import { liveTwice } from './both-ways.ts'

test.each([1, 3])('lone locks make no difference to anybody, with %i nodes', (nodes) => {
  let lone = 0
  for (let life = 0; life < 30; life += 1) {
    const { fault, steps, lone: count } = liveTwice({ seed: `twins-${life}`, nodes, steps: 120 })
    if (fault !== undefined) expect.fail([`life ${life}:`, ...steps, fault].join('\n'))
    lone += count
  }
  // On average there was at least one lone lock after every second step.
  expect(lone).toBeGreaterThan((30 * 120) / 2)
})
