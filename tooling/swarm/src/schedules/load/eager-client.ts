import { type Schedule, staged, voters } from '../script/schedule.ts'
import { inRounds } from '../script/stage.ts'

/** No client of the world ever gets these numbers. */
const FIRST_SESSION = 2_000_000_000
/** So many that the node is the directory node of one of them. */
const NAMES = 12
const JUST_MS = 0.001
const EARLIER_MS = 1

/**
 * A client requests locks at a partitioned node that has lost its lease, whereas other clients wait until
 * their node reports that it can grant. The node must grant nothing. In every second round the calls come
 * just after the lease has ended, before the node's timer, and behind a pair that came just before that end.
 */
export const eagerClient: Schedule = inRounds({
  name: 'eager-client',
  prepare: (options) => staged(options, voters(3)),
  lengthInLeases: 4,
  round(stage) {
    const { promiseMs, random, world } = stage
    const node = random.pick(stage.others())
    const session = FIRST_SESSION + world.counts.rounds
    stage.isolate(node)
    const open = (): void => node.give({ kind: 'session-opened', session, label: 'eager' })
    const ask = (lock: number, name: number): void => {
      const resource = { space: 'eager', name: `name-${name}` }
      const terms = { mode: 'NL', noQueue: false, useValue: false, notify: false } as const
      const call = { kind: 'request', call: lock, lock, resource, ...terms } as const
      node.give({ kind: 'session-call', session, call })
    }
    const pair = (): void => {
      const lock = NAMES + 1
      ask(lock, 1)
      node.give({ kind: 'session-call', session, call: { kind: 'unlock', call: lock + 1, lock } })
    }
    const request = (): void => {
      for (let lock = 1; lock <= NAMES; lock += 1) ask(lock, lock)
      node.give({ kind: 'session-gone', session, isDead: true })
    }
    const isPunctual = world.counts.rounds % 2 === 0
    stage.after(isPunctual ? promiseMs / 2 : 2 * promiseMs, () => {
      const now = node.localNow()
      const endsAt = now + (node.machine?.membership.leaseRemaining(now) ?? 0)
      open()
      const leftMs = node.clock.virtual(endsAt) - node.clock.virtual(now)
      if (leftMs > EARLIER_MS) stage.after(leftMs - EARLIER_MS, pair)
      stage.after(leftMs + JUST_MS, request)
    })
  },
})
