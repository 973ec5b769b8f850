/**
 * A holder is silent under its extension, while the members that know of it come and go. `trusted-locks` fires if
 * a recovery or a poll ends too soon.
 */
import { createRandom } from '@holdfast/primitives'
import type { WorldNode } from '../../base/world-node.ts'
import { Violation } from '../../checkers/checker.ts'
import type { ClientSetup } from '../../client/contract.ts'
import { changeTiming } from '../../faults/admin-commands.ts'
import type { SwarmOptions } from '../../world/options.ts'
import { Holder } from '../script/holder.ts'
import { type Schedule, staged, voters, withTimeout } from '../script/schedule.ts'
import { isActiveWithout, type PathFilter, type Stage } from '../script/stage.ts'
import { cutFromStore, once, partition } from '../store/store-failovers.ts'
import { OUTAGE, stagedOnStore } from '../store/store-worlds.ts'
import { revokeOne } from './operator-revokes.ts'
import { restartInTurn } from './timeout-bounds.ts'

/** In lease durations. Longer than the default, so that several views fit into one wait. */
const TIMEOUT = 8

interface Race extends Stage {
  /** The nodes, in a random rotation. */
  readonly a: WorldNode
  readonly b: WorldNode
  readonly c: WorldNode
  /** Runs the action so many lease durations from now. */
  at(leases: number, action: () => void): void
  /** The holder hangs until shortly before or after the end of its lease. These nodes restart meanwhile. */
  silence(holder: Holder, ...restarted: readonly WorldNode[]): void
}

type Play = (race: Race, holder: Holder) => void

function threeNodes(options: SwarmOptions): SwarmOptions {
  const isOnStore = createRandom(`${options.seed}/cluster`).chance(1, 3)
  return isOnStore
    ? stagedOnStore(options, 3, 0, { exclusiveName: true })
    : staged(options, voters(3))
}

function onlyVoter(options: SwarmOptions): SwarmOptions {
  return { ...staged(options, voters(1)), nodeLimits: { ...options.nodeLimits, restartMs: 10_000 } }
}

function race(name: string, play: (race: Race) => void, cluster = threeNodes): Schedule {
  const prepare = (options: SwarmOptions): SwarmOptions => {
    const clients = options.clients.filter(({ kind }) => kind === 'worker').slice(0, 2)
    return withTimeout(cluster({ ...options, clients, leasesDiffer: false }), TIMEOUT)
  }
  return once(name, TIMEOUT + 5, prepare, (stage) => {
    const { world, random, promiseMs } = stage
    const first = random.below(3)
    const node = (at: number): WorldNode =>
      world.nodes[(first + at) % world.nodes.length] as WorldNode
    play({
      ...stage,
      a: node(0),
      b: node(1),
      c: node(2),
      at: (leases, action) => stage.after(leases * promiseMs, action),
      silence({ client }, ...restarted) {
        client.hang(TIMEOUT * promiseMs * random.pick([0.7, 1.1]))
        for (const one of restarted) stage.restart(one)
      },
    })
  })
}

/** The race begins when a holder at `a` has its locks and its extension. */
function registered(name: string, play: Play, setup?: Partial<ClientSetup>): Schedule {
  return race(name, (stage) => {
    const holder = new Holder(stage, stage.a, 'x', setup)
    stage.at(1, () => play(stage, holder))
  })
}

function loseLinkFor(
  { world, promiseMs, loseLink }: Stage,
  path: PathFilter,
  leases: number,
): void {
  const healsAt = world.simulation.now + leases * promiseMs
  loseLink({ ...path, until: () => world.simulation.now > healsAt })
}

/** As `close()` of a real node. */
function close(node: WorldNode): WorldNode {
  if (node.state === 'down') return node
  const record = node.machine?.lastRecord?.(node.localNow())
  node.crash()
  node.disk.record = record ?? node.disk.record
  return node
}

function registerInLostView(stage: Race): void {
  const { a, b, c, at, when, world, silence } = stage
  const { record } = world.store
  const reachStandby = cutFromStore(stage, [b, c])
  partition(stage, [a])
  // Before its view is active, `a` goes on granting its own names, and the others still have their leases.
  const isEarly = stage.random.chance(2, 3)
  when(
    () => a.machine?.view?.members.length === 1 && (isEarly || isActiveWithout(a, b)),
    () => {
      const holder = new Holder(stage, a, 'x')
      at(0.5, () => {
        silence(holder)
        a.crash()
        world.store.promote(record)
        reachStandby()
      })
    },
  )
}

const FAILOVER_RACES: Readonly<Record<string, Play>> = {
  'silent-after-failover': ({ b, at, silence }, holder) => {
    holder.failOverTo(b)
    at(1, () => silence(holder, b))
  },
  // The failover round of route 2 reaches `a` after that of route 3. Then only `a` stays.
  'failovers-overtake': (stage, holder) => {
    const { a, b, c, at, silence } = stage
    loseLinkFor(stage, { from: b, to: a }, 1)
    holder.failOverTo(b)
    at(0.5, () => holder.failOverTo(c))
    at(2.5, () => silence(holder, b, c))
  },
  // The failover round of `b` reaches only `a`, and `b` dies. `c` could answer a poll, and then accepts the client.
  'failover-reaches-one': ({ a, b, c, at, when, loseLink }, holder) => {
    loseLink({ from: b, to: c })
    holder.failOverTo(b)
    at(0.4, () => b.crash())
    when(
      () => isActiveWithout(c, b),
      () =>
        at(0.3, () => {
          loseLink({ from: c, to: a })
          holder.failOverTo(c)
        }),
    )
  },
}

/**
 * Here the failover round itself carries the new route's entry, so one member may have it and another not (T4, T5). A newer
 * client registers in a round before that one.
 */
export const olderFailoverRaces: readonly Schedule[] = Object.entries(FAILOVER_RACES).map(
  ([name, play]) => registered(`older-${name}`, play, { hasOlderFailover: true, hasThread: false }),
)

export const timeoutRaces: readonly Schedule[] = [
  registered('silent-holder', ({ a, random, isolate, silence }, holder) => {
    silence(holder)
    if (random.chance(2, 3)) isolate(a)
  }),
  // In the end only the next incarnation of `a` has the entry, which it has adopted.
  registered('survivors-restart', ({ a, b, c, at, restart, silence }, holder) => {
    silence(holder, a)
    at(2, () => [b, c].forEach(restart))
  }),
  // Only `b` stays, and it knows the entry only from a list.
  registered('only-a-joiner-survives', ({ a, b, c, at, restart, silence }, holder) => {
    restart(b)
    at(3, () => silence(holder, a, c))
  }),
  registered('all-restart-in-silence', ({ a, b, c, at, restart, silence }, holder) => {
    silence(holder, a, b, c)
    at(3.5, () => restart(b))
  }),
  registered('all-leave-in-silence', (stage, holder) => {
    stage.silence(holder)
    restartInTurn(stage, [stage.a, stage.b, stage.c])
  }),
  registered('all-stop-in-silence', ({ world, random, at, silence }, holder) => {
    silence(holder)
    for (const node of world.nodes) at(random.pick([0, 0, 0.2]), () => node.give({ kind: 'leave' }))
  }),
  registered('timeout-lowered', ({ a, world, random, at, restart, silence }, holder) => {
    const { timing, timeoutMs = 0 } = world.options
    silence(holder)
    changeTiming(world, random, { ...timing, sessionTimeoutMs: random.pick([0, timeoutMs / 4]) })
    at(random.pick([1, 3]), () => random.pick([[a], world.nodes]).forEach(restart))
  }),
  // The lease that the holder keeps outlasts any that `b` may still grant (C2).
  registered('failover-after-lowering', ({ b, world, random, at, silence }, holder) => {
    changeTiming(world, random, { ...world.options.timing, sessionTimeoutMs: 0 })
    at(0.5, () => holder.failOverTo(b))
    at(1, () => silence(holder, b))
  }),
  registered('revoked-in-silence', (stage, holder) => {
    stage.silence(holder)
    for (let count = 0; count < 6; count += 1) revokeOne(stage, false)
    stage.at(1, () => stage.restart(stage.random.pick(stage.others())))
  }),
  ...Object.entries(FAILOVER_RACES).map(([name, play]) => registered(name, play)),
  // As in `failover-reaches-one`, but the client dies, too. No later view restarts the poll of `a`.
  registered('failover-dies-with-client', ({ b, c, at, restart, loseLink }, holder) => {
    const { starts } = b
    loseLink({ from: b, to: c, until: () => b.starts > starts })
    holder.failOverTo(b)
    at(0.4, () => {
      holder.client.crash(undefined)
      restart(b)
    })
  }),
  // The member that stays has missed the round.
  race('registration-unheard', (stage) => {
    const { a, b, c, at, silence } = stage
    const holder = new Holder(stage, a, undefined)
    const other = new Holder(stage, a, 'opens the lockspace', { outliveMs: undefined })
    at(1, () => {
      loseLinkFor(stage, { from: a, to: b }, 1)
      if (other.client.trusted && holder.client.trusted) holder.lock('x')
    })
    at(1.9, () => silence(holder, a, c))
  }),
  // With `mayBlockMs`, keepalive pings neither renew the extension nor end it.
  race('blocked-then-silent', (stage) => {
    const { a, at, silence, promiseMs, world } = stage
    const holder = new Holder(stage, a, 'x', { hasThread: true, limitsBlocks: true })
    at(1, () => holder.client.block(2 * TIMEOUT * promiseMs))
    at(1.8, () => silence(holder, a))
    stage.after(promiseMs + (world.options.timeoutMs ?? 0), () => {
      if (holder.client.trusted)
        throw new Violation('session-timeout', 'a blocked program outlasts its timeout')
    })
  }),
  // The session registers in a view that the store then loses.
  race(
    'registered-in-lost-view',
    (stage) => {
      // No registration completes while the store has the note of T8, and the first one erases it.
      const { client } = new Holder(stage, stage.b, 'first')
      stage.at(0.7, () => client.close())
      stage.at(1, () => registerInLostView(stage))
    },
    (options) =>
      stagedOnStore({ ...options, clients: [] }, 3, 0, {
        hasTimeline: true,
        aloneMs: OUTAGE * options.timing.promiseMs,
      }),
  ),
  // All nodes close, twice. The second time, a holder relies on `a`, which may crash instead, or stay down.
  race(
    'clean-shutdown',
    (stage) => {
      const { a, b, c, at, random, restart, silence } = stage
      for (const node of [a, b, c]) restart(close(node))
      at(3, () => {
        const holder = new Holder(stage, a, 'x')
        at(1, () => {
          holder.assertHolds('soon after a clean shutdown', 'slow-recovery')
          if (random.chance(1, 3)) a.crash()
          silence(holder, ...[b, c, a].map(close).slice(0, random.pick([2, 3])))
        })
      })
    },
    (options) => staged({ ...options, clients: [] }, voters(3)),
  ),
  // All nodes crash, twice. Only the second time does a holder rely on `a`, whose note may be slow to go.
  race(
    'crash-with-a-note',
    (stage) => {
      const { a, b, c, at, restart, silence } = stage
      for (const node of [a, b, c]) restart(node)
      at(5, () => {
        const holder = new Holder(stage, a, 'x')
        at(1, () => holder.assertHolds('soon after a restart without clients', 'slow-recovery'))
        at(1.2, () => silence(holder, a, b, c))
      })
    },
    // On a store, only the files of their host tell the nodes that the record is no backup.
    (options) =>
      options.seed % 2 === 0
        ? stagedOnStore({ ...options, clients: [] }, 3, 0, { sharesMachine: true, tmp: 'kept' })
        : staged({ ...options, clients: [] }, voters(3)),
  ),
  // The note of `a` cannot go, so its holder must get no extension.
  race(
    'note-outlasts-the-offer',
    (stage) => {
      const { a, b, c, at, world, silence } = stage
      for (const { disk } of [a, b, c])
        disk.setBehaviour({ ...world.options.disk, failurePerMille: 1_000 })
      const holder = new Holder(stage, a, 'x')
      at(0.8, () => {
        silence(holder, a, b, c)
        for (const { disk } of [a, b, c]) disk.setBehaviour(world.options.disk)
      })
    },
    (options) => staged({ ...options, clients: [] }, voters(3)),
  ),
  // The only voter crashes before or after its disk has the session.
  race(
    'registered-on-a-slow-disk',
    (stage) => {
      const { a, at, world, random, promiseMs, silence } = stage
      const latency = { kind: 'constant', ms: promiseMs * random.pick([0.1, 2]) } as const
      a.disk.setBehaviour({ latency, failurePerMille: random.pick([0, 1_000]) })
      const holder = new Holder(stage, a, 'x')
      at(0.8, () => {
        a.disk.setBehaviour(world.options.disk)
        silence(holder, a)
      })
    },
    onlyVoter,
  ),
]

/** The only voter crashes again as soon as its next start has written its record. No other session makes it rewrite the list. */
export const secondCrashInSilence: Schedule = race(
  'second-crash-in-silence',
  (stage) => {
    const { a, at, when, restart, silence } = stage
    const holder = new Holder(stage, a, 'x')
    at(1, () => {
      const { record } = a.disk
      silence(holder, a)
      when(
        () => a.disk.record !== record,
        () => restart(a),
      )
    })
  },
  (options) => onlyVoter({ ...options, clients: [] }),
)

/** No note can go, and a holder fails over. Its failover round must not complete the registration that waits for that (T8). */
export const noteOutlastsAFailover: Schedule = race(
  'note-outlasts-a-failover',
  (stage) => {
    const { a, b, c, at, world, silence } = stage
    for (const { disk } of [a, b, c])
      disk.setBehaviour({ ...world.options.disk, failurePerMille: 1_000 })
    const holder = new Holder(stage, a, 'x')
    // The round begins after the registration only if the base lease of `b` has had to catch up.
    const healsAt = world.simulation.now + 0.9 * stage.promiseMs
    at(0.55, () => stage.lose(['support'], { to: b, until: () => world.simulation.now > healsAt }))
    at(0.8, () => holder.failOverTo(b))
    at(1.8, () => {
      silence(holder, a, b, c)
      for (const { disk } of [a, b, c]) disk.setBehaviour(world.options.disk)
    })
  },
  (options) => staged({ ...options, clients: [] }, voters(3)),
)
