// @module-tag slow
import {
  leaseMs,
  type MembershipTiming,
  TIMING_DEFAULT,
  TIMING_FAST,
  TIMING_WAN,
} from '@holdfast/membership'
import { expect, test } from 'vitest'
import { started } from '../world/world.ts'

const SEEDS = Array.from({ length: 3 }, (_, seed) => seed)

/** The leader dies when so many voters have got its proposal. Returns the least share of a lease that a survivor had left. */
function leastLease(seed: number, timing: MembershipTiming, reached: number): number {
  const world = started({ seed, timing, faults: { storeMs: [1, 10] } }, 3 * timing.promiseMs)
  world.run(world.random.below(timing.heartbeatMs))
  const leader = world.leaderAt('a')
  const survivors = ['a', 'b', 'c'].filter((node) => node !== leader)
  let hasProposed = false
  world.rule = (from, to, { kind }) => {
    if (from !== leader || kind !== 'propose') return undefined
    hasProposed = true
    return survivors.indexOf(to) < reached ? undefined : 'drop'
  }
  world.input(leader, { kind: 'propose', notes: ['a reason for a view'] })
  expect(world.runUntil(() => hasProposed, timing.promiseMs)).toBeDefined()
  world.run(1)
  world.crash(leader)
  let leastMs = Number.POSITIVE_INFINITY
  for (let step = 0; step < 300; step += 1) {
    world.run(timing.promiseMs / 100)
    for (const node of survivors) {
      leastMs = Math.min(leastMs, world.process(node).machine.leaseRemaining(world.localNow(node)))
    }
  }
  expect(world.serves(...survivors)).toBe(true)
  return leastMs / leaseMs(timing)
}

test.for([
  ['default', TIMING_DEFAULT],
  ['fast', TIMING_FAST],
  ['wan', TIMING_WAN],
] as const)(
  'the others keep their leases when the leader dies with a proposal: %s',
  ([, timing]) => {
    for (const reached of [1, 2]) {
      const shares = SEEDS.map((seed) => leastLease(seed, timing, reached))
      // A client learns of a longer lease only with its next pong, so the lease must not come near its end.
      expect(Math.min(...shares)).toBeGreaterThan(1 / 2)
    }
  },
)
