import { clientClockStep } from '../../faults/client-faults.ts'
import { withFailoverClients } from '../failover/failovers.ts'
import { Holder } from '../script/holder.ts'
import { type Schedule, staged, voters } from '../script/schedule.ts'
import { inRounds } from '../script/stage.ts'
import { once } from '../store/store-failovers.ts'
import { revokeOne } from './operator-revokes.ts'

/** Programs make calls in loops that may outlast their leases (C8), during the world's random faults. */
export const longLoops: Schedule = {
  name: 'long-loops',
  hasDrawnFaults: true,
  prepare: (options) => options,
  run(world, random) {
    const { promiseMs } = world.options.timing
    let isOver = false
    const next = (): void => {
      if (isOver) return
      world.counts.rounds += 1
      random.pick(world.workingClients).client.loop(promiseMs * random.pick([0.5, 1.2, 2, 3]))
      world.simulation.after(promiseMs / 4, next)
    }
    next()
    return () => {
      isOver = true
    }
  },
}

/** A holder attaches to another node in the last moments of its lease. The pong lies unread in a loop until the lease has expired (C8). */
export const loopOverTheExpiry: Schedule = once(
  'loop-over-the-expiry',
  3,
  (options) => staged({ ...options, clients: [], clientLatencyMs: 2 }, voters(3)),
  (stage, first) => {
    const { promiseMs, random, world } = stage
    const holder = new Holder(stage, first, 'x', { hasThread: false })
    const { client } = holder
    stage.after(promiseMs, () => {
      const { sessions } = world.counts
      const [lock] = client.locks.values()
      const leftMs = (lock?.belief.trust.until ?? 0) - world.simulation.now
      holder.failOverTo(random.pick(stage.others(first)))
      client.loop(Math.max(0, leftMs - promiseMs / 12))
      stage.when(
        () => world.counts.sessions > sessions,
        () => client.loop(promiseMs / 8),
      )
    })
  },
)

/** Keepalive threads renew for blocked programs, and fail over (C9, C10). Meanwhile an operator revokes, clocks step, and a node fails. */
export const sideRenewals: Schedule = inRounds({
  name: 'side-renewals',
  takesGrace: true,
  prepare(options) {
    const world = withFailoverClients(options)
    return { ...world, workload: { ...world.workload, holdMs: options.timing.promiseMs / 2 } }
  },
  lengthInLeases: 5,
  round(stage) {
    const { promiseMs, random, world } = stage
    const sometimes = (count: number, action: () => void): void => {
      for (let at = 0; at < count; at += 1) stage.after(random.below(4 * promiseMs), action)
    }
    sometimes(16, () => {
      const { client } = random.pick(world.workingClients)
      const lengthMs = promiseMs * random.pick([0.5, 1.2, 2, 3])
      if (random.chance(1, 2)) client.block(lengthMs)
      else client.loop(lengthMs, random.pick(['side', 'own'] as const))
    })
    sometimes(6, () => revokeOne(stage, false))
    sometimes(2, () => clientClockStep(world, random))
    const node = random.pick(stage.others())
    const faults = [() => node.crash(), () => stage.restart(node), () => stage.isolate(node)]
    sometimes(1, random.pick([...faults, () => node.give({ kind: 'leave' })]))
  },
})

/**
 * A holder converts its locks down, and blocks before it has read the answers. A rival takes those names, and the holder's node
 * leaves. So the keepalive thread must repeat the conversions, and the program must not read the end of its old route (C10).
 */
export const takeOverAfterCalls: Schedule = once(
  'take-over-after-calls',
  6,
  (options) => staged({ ...options, clients: [], leasesDiffer: false }, voters(3)),
  (stage, first) => {
    const { promiseMs, random, world } = stage
    const holder = new Holder(stage, first, 'x', { hasThread: true })
    const { client } = holder
    holder.nodes = stage.others(first)
    stage.after(promiseMs, () => {
      const terms = { mode: 'NL', noQueue: false, queueFair: false } as const
      for (const lock of client.locks.values())
        if (lock.granted) client.convert(lock, { ...terms, value: world.nextValue() })
      client.block(3 * promiseMs)
      const rival = new Holder(stage, random.pick(holder.nodes), 'x')
      stage.after(promiseMs, () => first.give({ kind: 'leave' }))
      stage.after(4 * promiseMs, () => {
        for (const one of [holder, rival]) one.assertHolds('after the take-over', 'lost-lock')
      })
    })
  },
)
