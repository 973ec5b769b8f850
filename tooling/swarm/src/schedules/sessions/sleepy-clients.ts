import { TIMING_DEFAULT } from '@holdfast/membership'
import type { Random } from '@holdfast/primitives/internal'
import { SLEW } from '../../world/options.ts'
import type { World } from '../../world/world.ts'
import { type Schedule, staged, voters } from '../script/schedule.ts'

/** The greatest drift that a client expects between two clocks. */
const RHO = 0.01

/**
 * All clients want one lock, and sometimes stall for longer than their sessions live. So the next client is
 * granted the lock at the instant when the stalled client's lease expires at its node. The nodes' clocks run
 * as fast as permitted. In every third world chrony slows the clients, under the shipped `rho`.
 */
export const sleepyClients: Schedule = {
  name: 'sleepy-clients',
  prepare(options) {
    const { timing, workload } = options
    const world = staged(options, voters(3))
    const [drawn] = options.clients
    const isSlewed = options.seed % 3 === 2
    const slowRate = 1 - (isSlewed ? SLEW : RHO)
    const clients = Array.from({ length: 8 }, (_, place) => ({
      name: `c${place + 1}`,
      clockRate: place % 4 === 3 ? 1 + RHO : slowRate,
      clockOffsetMs: drawn?.clockOffsetMs ?? 0,
      kind: 'worker' as const,
      place,
    }))
    return {
      ...world,
      timing: { ...timing, rho: isSlewed ? TIMING_DEFAULT.rho : RHO },
      nodes: world.nodes.map((node) => ({ ...node, clockRate: 1 + RHO })),
      nodeLimits: { ...options.nodeLimits, sessionLeaseMs: timing.promiseMs },
      clients,
      // A slow pong shows whether the lease counts from the ping. But it would hide a slew.
      clientLatencyMs: isSlewed || options.clientLatencyMs === 0 ? 0 : timing.promiseMs / 10,
      workload: {
        ...workload,
        spaces: ['a'],
        hotNames: 1,
        hotShare: 100,
        thinkMs: 40,
        holdMs: 50,
        locksMax: 1,
        modes: ['EX'],
        noQueueShare: 0,
        closeShare: 0,
        rangeShare: 0,
        ownerShare: 0,
        opened: undefined,
      },
    }
  },
  run(world, random) {
    const { promiseMs } = world.options.timing
    let isOver = false
    const next = (): void => {
      if (isOver) return
      world.counts.rounds += 1
      putToSleep(world, random)
      world.simulation.after(promiseMs * (0.2 + random.below(100) / 200), next)
    }
    next()
    return () => {
      isOver = true
    }
  },
}

/**
 * Stalls a client. One that has the lock hangs, sometimes after a clock jump, or only blocks its main thread.
 * One that waits is suspended.
 */
function putToSleep(world: World, random: Random): void {
  const { promiseMs, guardMs } = world.options.timing
  const holds = random.chance(2, 3)
  const clients = world.workingClients
    .map(({ client }) => client)
    .filter(({ locks }) =>
      [...locks.values()].some((lock) => (lock.granted !== undefined) === holds),
    )
  if (clients.length === 0) return
  const client = random.pick(clients)
  if (!holds) client.suspend(1.5 * promiseMs)
  else if (random.chance(1, 3)) client.block(3 * promiseMs)
  else if (random.chance(2, 5)) {
    // The client wakes up with part of its lease left, and then hangs.
    client.suspend(promiseMs / 6)
    world.simulation.after(promiseMs / 6 + 0.001, () => client.hang(1.5 * promiseMs))
  } else {
    if (random.chance(1, 2)) client.suspend(guardMs)
    client.hang(1.5 * promiseMs)
  }
}
