/** The kill of `holdfast run` in virtual time, under random renewals and stalls of its event loop. */
import { EventEmitter } from 'node:events'
import { createRandom } from '@holdfast/primitives'
import { expect, test, vi } from 'vitest'
import { endWithinLease, firstDeadline } from '../../src/commands/use/run/lease.ts'
import { startGuard } from '../../src/processes/guard.ts'

const world = vi.hoisted(() => ({ now: 0, guardAt: Infinity }))
vi.mock('@holdfast/client/internal', () => ({ systemClock: () => ({ now: () => world.now }) }))
vi.mock('@holdfast/transport/timers', async (original) => ({
  ...(await original()),
  sharedNow: () => world.now,
}))
vi.mock('node:child_process', () => ({
  fork: () =>
    Object.assign(new EventEmitter(), {
      send: ({ deadline }) => Object.assign(world, { guardAt: deadline }),
    }),
}))

const LEASE_MS = 2_000
/** The last part of the lease is needed for the kill, and timers have steps. */
const MARGIN_MS = LEASE_MS / 20 + 3

test('the command dies before its lease ends, never much earlier, and `run` knows of it', () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  // Unlike a spy, this keeps no list of its calls.
  vi.stubGlobal('performance', { now: () => world.now })
  const ends = Array.from({ length: 200 }, (_, seed) => play(seed))
  vi.unstubAllGlobals()
  vi.useRealTimers()
  expect(new Set(ends)).toEqual(new Set(['by run', 'by the guard']))
})

function play(seed: number): string {
  const random = createRandom(seed)
  Object.assign(world, { now: 0, guardAt: Infinity })
  const lease = { until: LEASE_MS, expiryReason: () => ({ reason: 'stalled', detail: '' }) }
  const lock = {
    resource: { space: 's', name: 'job' },
    signal: new AbortController().signal,
    assertHeld: () => undefined,
    handle: { home: { machine: { failover: { conn: { lease } } } } },
  }
  let isKilled = false
  const { setDeadline } = startGuard('mark')
  setDeadline(firstDeadline(lock))
  const work = { setDeadline, signalAll: (signal) => (isKilled ||= signal === 'SIGKILL') }
  const ending = endWithinLease(work, { lock, graceMs: undefined, onLost: () => undefined })
  // The model: the lease that `run` could know of in its last turn.
  let knownUntil = lease.until
  let [renewAt, stalledUntil] = [0, 0]
  while (!isKilled && world.now < world.guardAt) {
    world.now += 1
    if (world.now >= lease.until) expect.fail(`seed ${seed}: the command outlives its lease`)
    if (world.now >= renewAt) {
      lease.until = world.now + LEASE_MS
      renewAt = world.now + random.pick([400, 400, 400, LEASE_MS - random.below(300)])
    }
    if (world.now < stalledUntil) continue
    vi.advanceTimersByTime(1)
    if (!random.chance(1, 5_000)) continue
    stalledUntil = world.now + LEASE_MS + random.below(LEASE_MS)
    knownUntil = lease.until
  }
  const wasStalled = world.now < stalledUntil
  const leftMs = lease.until - world.now
  const renewedAgoMs = LEASE_MS - leftMs
  // Only a renewal in the last steps comes too late.
  if (wasStalled) expect(world.now, `seed ${seed}`).toBeLessThan(knownUntil)
  else expect(leftMs <= MARGIN_MS || renewedAgoMs <= 3, `seed ${seed}`).toBe(true)
  const end = isKilled ? 'by run' : 'by the guard'
  world.now = Math.max(world.now, stalledUntil)
  expect([ending.hasBegun(), isKilled], `seed ${seed}`).toEqual([true, true])
  ending.stop()
  return end
}
