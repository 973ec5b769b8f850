/**
 * Races that each test one rule of store-based membership. In all of them a partitioned node acts for as long
 * as its lease permits.
 */

import { cutBetween } from '@holdfast/simulator'
import type { WorldNode } from '../../base/world-node.ts'
import { wakeUp } from '../../faults/clock-faults.ts'
import { lateJoin } from '../leases/late-join.ts'
import type { Schedule } from '../script/schedule.ts'
import { epochOf, hasMember, inRounds, type Stage } from '../script/stage.ts'
import { OUTAGE, stagedOnStore } from './store-worlds.ts'

const namesOf = (nodes: readonly WorldNode[]): readonly string[] => nodes.map(({ name }) => name)

function cutFromStore(stage: Stage, ...nodes: readonly WorldNode[]): void {
  stage.atEnd(stage.world.store.cut(namesOf(nodes)))
}

/** These nodes reach each other, and nothing else. */
function isolateGroup(stage: Stage, ...nodes: readonly WorldNode[]): void {
  const rest = stage.world.nodes.filter((node) => !nodes.includes(node))
  stage.install(cutBetween(namesOf(nodes), namesOf(rest)))
  cutFromStore(stage, ...nodes)
}

function isActive({ machine }: WorldNode): boolean {
  return machine?.view !== undefined && machine.membership.activeEpoch === machine.view.epoch
}

/**
 * A joining node reaches only the store. The only member gets late responses, and then only stale reads. Or
 * it is suspended.
 */
const memberUnseen = inRounds({
  name: 'member-unseen',
  prepare: (options) => stagedOnStore(options, 1, 1),
  lengthInLeases: 2 * OUTAGE,
  round(stage, member) {
    const { world, promiseMs, random } = stage
    if (world.counts.rounds > 1) return
    stage.isolate(member)
    stage.node('n2').start()
    if (random.chance(1, 4)) {
      cutFromStore(stage, member)
      member.suspend()
      stage.after(OUTAGE * promiseMs, () => wakeUp(world, member))
    }
    const lostAt = world.simulation.now + 3 * promiseMs
    const answerLateMs = random.pick([0, 0.6 * promiseMs])
    const readsOld = random.chance(1, 2)
    stage.atEnd(
      world.store.install((node, { swap }) => {
        if (node !== member.name) return undefined
        const staleMs = world.simulation.now - lostAt
        if (staleMs < 0) return { answerLateMs }
        return readsOld ? { staleMs, isRefused: swap !== undefined } : { fails: 'loudly' }
      }),
    )
  },
})

/**
 * Most members are partitioned together. The remaining one evicts them one by one, and may crash and restart.
 */
const majorityCutOff = inRounds({
  name: 'majority-cut-off',
  prepare: (options) => stagedOnStore(options, 3, 0, { exclusiveName: options.seed % 2 === 0 }),
  lengthInLeases: 2 * OUTAGE,
  round(stage, leader) {
    const [first, second] = stage.others(leader) as [WorldNode, WorldNode]
    cutFromStore(stage, first, second)
    stage.install(cutBetween([leader.name], [first.name]))
    const cutSecond = (): void => stage.install(cutBetween([leader.name], [second.name]))
    if (stage.random.chance(1, 2)) cutSecond()
    else {
      // The second one never learns of the eviction, so it keeps renewing the first one's lease.
      stage.lose(['view'], { to: second })
      stage.when(() => leader.machine?.view?.members.length !== 3, cutSecond)
    }
    if (stage.random.chance(1, 2)) return
    stage.when(
      () => leader.machine?.view?.members.length === 1,
      () => stage.restart(leader),
    )
  },
})

/** Most members are partitioned together. The last one evicts them, and provably dies before that view is active. */
const ghostsOutliveMembers = inRounds({
  name: 'ghosts-outlive-members',
  prepare: (options) => stagedOnStore(options, 3, 0, { sharesMachine: true }),
  lengthInLeases: 2 * OUTAGE,
  round(stage, leader) {
    isolateGroup(stage, ...stage.others(leader))
    stage.when(
      () => leader.machine?.view?.members.length === 1,
      () => stage.restart(leader),
    )
  },
})

/** Three of five are partitioned together. While the other two wait for them, one of these leaves. */
const minorityShrinks = inRounds({
  name: 'minority-shrinks',
  prepare: (options) => stagedOnStore(options, 5),
  lengthInLeases: 2 * OUTAGE,
  round(stage, leader) {
    const [leaves, ...most] = stage.others(leader) as [WorldNode, ...WorldNode[]]
    isolateGroup(stage, ...most)
    const { machine } = leaves
    stage.when(
      () => machine?.view?.members.length === 2,
      () => leaves.give({ kind: 'leave' }),
    )
  },
})

/**
 * One of two members receives nothing but lease grants, which come late. After its eviction its heartbeats
 * may get through again.
 */
const halfCutOff = inRounds({
  name: 'half-cut-off',
  prepare: (options) => stagedOnStore(options, 2),
  lengthInLeases: 4,
  round(stage, leader) {
    const { promiseMs, random } = stage
    const [other] = stage.others(leader) as [WorldNode]
    const isHeardAgain = random.chance(1, 2)
    cutFromStore(stage, other)
    stage.lose(['view', 'activate', 'heartbeat'], { to: other })
    stage.install(({ to }) => (to === other.name ? { delaysMs: [0.3 * promiseMs] } : 'pass'))
    const isHeard = (): boolean => isHeardAgain && !hasMember(leader, other)
    stage.after(promiseMs / 4, () =>
      stage.install(({ from }) => (from === other.name && !isHeard() ? 'drop' : 'pass')),
    )
  },
})

/**
 * Two members admit two more, which never grant them a lease. The old two are partitioned while holding
 * earlier leases.
 */
const leaseFromBefore = inRounds({
  name: 'lease-from-before',
  prepare: (options) => stagedOnStore(options, 2, 2),
  lengthInLeases: 4,
  round(stage, leader) {
    if (stage.world.counts.rounds > 1) return
    const old = stage.others()
    const fresh = [stage.node('n3'), stage.node('n4')]
    for (const to of fresh) {
      to.start()
      for (const from of old) stage.lose(['heartbeat'], { from, to })
    }
    stage.when(
      () => fresh.every((node) => hasMember(leader, node) && isActive(node)),
      () => isolateGroup(stage, ...old),
    )
  },
})

/**
 * A process is admitted and evicted without learning of it. Much later that happens again, and one member
 * skips a view.
 */
const evictedTwice = inRounds({
  name: 'evicted-twice',
  prepare(options) {
    const timing = { ...options.timing, installMs: 2 * options.timing.promiseMs }
    return {
      ...stagedOnStore({ ...options, timing }, 3, 1),
      faultMs: 3 * OUTAGE * timing.promiseMs,
    }
  },
  lengthInLeases: 3 * OUTAGE,
  round(stage, leader) {
    const { world, promiseMs } = stage
    if (world.counts.rounds > 1) return
    const [skipper] = stage.others(leader) as [WorldNode]
    const twice = stage.node('n4')
    const backAt = world.simulation.now + (OUTAGE + 2) * promiseMs
    const isBack = (): boolean => world.simulation.now >= backAt
    const epoch = epochOf(leader)
    stage.atEnd(
      world.store.install((node) =>
        node === twice.name && epochOf(leader) > epoch ? { fails: 'loudly' } : undefined,
      ),
    )
    const cut = cutBetween([twice.name], namesOf(stage.others()))
    stage.install((flight) => (epochOf(leader) > epoch && !isBack() ? cut(flight) : 'pass'))
    twice.start()
    stage.when(isBack, () => {
      cutFromStore(stage, skipper)
      stage.lose(['view'], { to: skipper, until: () => leader.machine?.view?.ghosts.length === 1 })
      stage.when(
        () => twice.machine?.membership.mayContinue(twice.localNow()) === true,
        () => stage.isolate(twice),
      )
    })
  },
})

/**
 * One of three dies while a fourth joins. Two are partitioned together, and the dead one returns under its
 * exclusive name.
 */
const seatLost = inRounds({
  name: 'seat-lost',
  prepare: (options) => stagedOnStore(options, 3, 1, { exclusiveName: true }),
  lengthInLeases: 2 * OUTAGE,
  round(stage, leader) {
    if (stage.world.counts.rounds > 1) return
    const [stays, dies] = stage.others(leader) as [WorldNode, WorldNode]
    const joins = stage.node('n4')
    dies.crash()
    joins.start()
    stage.when(
      () => hasMember(leader, joins),
      () => {
        for (const from of [stays, joins]) stage.lose(['heartbeat'], { from, to: leader })
        isolateGroup(stage, stays, joins)
        dies.start()
      },
    )
  },
})

/** A member's lease depends on one other member. That one dies, and is back within a millisecond. */
const predecessorSupports = inRounds({
  name: 'predecessor-supports',
  prepare: (options) => stagedOnStore(options, 3, 0, { exclusiveName: true }),
  lengthInLeases: 6,
  round(stage, leader) {
    const { promiseMs } = stage
    const [supporter, supported] = stage.others(leader) as [WorldNode, WorldNode]
    stage.after(1.2 * promiseMs, () => {
      stage.install(cutBetween([leader.name], [supported.name]))
      cutFromStore(stage, supported)
    })
    stage.after(1.9 * promiseMs, () => {
      stage.restart(supporter)
      stage.isolate(supported)
    })
  },
})

/**
 * As `late-join`. The member cannot reach the store while it is partitioned, so it does not read of its
 * eviction either.
 */
const lateJoinOnStore: Schedule = {
  name: 'late-join-on-store',
  prepare: (options) => stagedOnStore(options, 3),
  run(world, random) {
    const isMinority = (name: string): boolean =>
      world.simulation.node(name).machine?.membership.explainQuorum().isQuorate === false &&
      world.simulation.node(name).machine?.view !== undefined
    const ends = [
      world.store.install((name) => (isMinority(name) ? { fails: 'loudly' } : undefined)),
      lateJoin.run(world, random),
    ]
    return () => {
      for (const end of ends) end()
    }
  },
}

export const storeRaces: readonly Schedule[] = [
  memberUnseen,
  majorityCutOff,
  ghostsOutliveMembers,
  minorityShrinks,
  halfCutOff,
  leaseFromBefore,
  evictedTwice,
  seatLost,
  predecessorSupports,
  lateJoinOnStore,
]
