/** The store loses acknowledged writes: an asynchronous standby is promoted, or a copy is swapped in. */
import { cutBetween, drawWithin } from '@holdfast/simulator'
import type { WorldNode } from '../../base/world-node.ts'
import { eraOfWorld } from '../../world/node-program.ts'
import type { SwarmOptions } from '../../world/options.ts'
import type { Schedule } from '../script/schedule.ts'
import { inRounds, isActiveWithout, type Stage } from '../script/stage.ts'
import { expectNoStop, OUTAGE, stagedOnStore } from './store-worlds.ts'

const namesOf = (nodes: readonly WorldNode[]): readonly string[] => nodes.map(({ name }) => name)

/** A script with one long round, which the world plays to its end. */
export function once(
  name: string,
  lengthInLeases: number,
  prepare: (options: SwarmOptions) => SwarmOptions,
  round: (stage: Stage, leader: WorldNode) => void,
): Schedule {
  return inRounds({
    name,
    lengthInLeases,
    prepare: (options) => ({
      ...prepare(options),
      faultMs: (lengthInLeases + 1) * options.timing.promiseMs,
    }),
    round: (stage, leader) => stage.world.counts.rounds === 1 && round(stage, leader),
  })
}

/**
 * This function and `partition` return a function that heals the fault, which also runs at the end of the
 * round.
 */
export function cutFromStore(stage: Stage, nodes: readonly WorldNode[]): () => void {
  const heal = stage.world.store.cut(namesOf(nodes), stage.random.pick(['loudly', 'silently']))
  stage.atEnd(heal)
  return heal
}

export function partition({ world, atEnd }: Stage, zone: readonly WorldNode[]): () => void {
  const rest = world.nodes.filter((node) => !zone.includes(node))
  const heal = world.simulation.network.install(cutBetween(namesOf(zone), namesOf(rest)))
  atEnd(heal)
  return heal
}

/**
 * A partition separates the primary's zone from the standby's. At any time after that the primary stops, and the standby is
 * promoted. Nodes start in both zones, the first zone may die, and the partition may heal.
 */
const standbyLags = once(
  'standby-lags',
  2 * OUTAGE + 4,
  (options) =>
    stagedOnStore(options, [2, 3, 3, 5][options.seed % 4] ?? 3, 2, {
      hasTimeline: true,
      exclusiveName: options.seed % 3 === 0,
      sharesMachine: options.seed % 7 < 2,
      keepsPods: options.seed % 5 < 2,
    }),
  (stage) => {
    const { world, random, promiseMs } = stage
    const { record } = world.store
    const [early, late] = world.nodes.slice(-2) as [WorldNode, WorldNode]
    const zone = [...stage.others().filter(() => random.chance(1, 3)), early]
    const heal = partition(stage, zone)
    const reachStandby = cutFromStore(
      stage,
      world.nodes.filter((node) => !zone.includes(node)),
    )
    if (zone.length === 1 || random.chance(1, 3)) early.start()
    const lag = random.pick([0.5, 2, OUTAGE - 1.5, OUTAGE + 1]) + drawWithin(random, 1)
    stage.after(lag * promiseMs, () => {
      world.store.promote(record)
      reachStandby()
      const reachPrimary = cutFromStore(stage, zone)
      const restart = (): void => stage.restart(random.pick(stage.others()))
      const again = (): void => world.store.promote(record)
      for (const event of [heal, reachPrimary, restart, again, (): void => late.start()])
        if (random.chance(1, 3)) stage.after(drawWithin(random, 2 * promiseMs), event)
      if (random.chance(1, 4)) for (const node of zone) node.crash()
    })
  },
)

/**
 * The standby has no record, or one whose only member has gone. The current members cannot reach it, and a
 * node starts there.
 */
const standbyMissesCluster = once(
  'standby-misses-a-cluster',
  OUTAGE + 5,
  (options) => stagedOnStore(options, 1, 3, { hasTimeline: true }),
  (stage) => {
    const { world, random, promiseMs } = stage
    const record = random.pick([undefined, world.store.record])
    for (const name of ['n2', 'n3']) stage.node(name).start()
    stage.after(2 * promiseMs, () => {
      cutFromStore(stage, stage.others())
      partition(stage, stage.others())
      world.store.promote(record)
      world.givenTimings.set('n4', world.options.timing)
      stage.node('n4').start()
      stage.expectRecovery((OUTAGE + 2.5) * promiseMs, () =>
        isActiveWithout(stage.node('n4'), stage.node('n1')) ? undefined : 'n4 has not taken over',
      )
    })
  },
)

/** All members witness the failover, which loses the admission of one of them. */
const witnessedFailover = once(
  'failover-witnessed',
  OUTAGE + 4,
  (options) => ({
    ...stagedOnStore(options, 1 + (options.seed % 3), 1, { hasTimeline: true }),
    mayLose: 'nothing',
  }),
  (stage) => {
    const { world, random, promiseMs } = stage
    const { record } = world.store
    world.nodes.at(-1)?.start()
    stage.after(2 * promiseMs, () => {
      expectNoStop(stage, (OUTAGE + 2) * promiseMs)
      stage.after(drawWithin(random, promiseMs), cutFromStore(stage, world.nodes))
      world.store.promote(record)
    })
  },
)

/** A copy takes the store's place. A younger cluster has run on it, and has stopped gracefully. */
const triedCopy = once(
  'tried-copy-swapped-in',
  OUTAGE + 3,
  (options) => stagedOnStore(options, 3, 1, { hasTimeline: options.seed % 4 !== 0 }),
  (stage, leader) => {
    const { world, random, promiseMs } = stage
    const { record, timeline } = world.store.copy()
    if (record?.view.store === undefined) return
    const reach = random.pick(timeline === undefined ? ['all', 'one'] : ['all', 'one', 'none'])
    const view = {
      ...record.view,
      clusterId: random.hex16(),
      founded: eraOfWorld(world.options, world.simulation.now),
      members: [],
      store: { ...record.view.store, ...(timeline && { timeline }) },
    }
    const place = reach === 'one' ? 'store' : 'copy'
    world.store.promote({ ...record, view, place, stamp: random.hex16() }, timeline)
    world.store.hasFailedOver = true
    if (reach === 'all') expectNoStop(stage, (OUTAGE + 2) * promiseMs)
    else cutFromStore(stage, stage.others(reach === 'one' ? leader : undefined))
    if (reach === 'one') stage.isolate(leader)
    else stage.node('n4').start()
  },
)

/**
 * A new node has replaced members that were partitioned from the store. They reach it again just as the
 * record is deleted.
 */
const replacedMembersReturn = once(
  'replaced-members-return',
  OUTAGE + 5,
  (options) => stagedOnStore(options, 2, 1),
  (stage, leader) => {
    const { world, promiseMs } = stage
    const joiner = stage.node('n3')
    const heal = cutFromStore(stage, stage.others())
    stage.isolate(joiner)
    joiner.start()
    stage.when(
      () => isActiveWithout(joiner, leader),
      () => {
        stage.after(promiseMs / 2, cutFromStore(stage, [joiner]))
        world.store.put(undefined)
        heal()
      },
    )
  },
)

/** A synchronous standby is away, so an eviction is visible but not acknowledged. Its promotion then undoes it. */
const unacknowledgedView = once(
  'unacknowledged-view',
  OUTAGE + 3,
  (options) => stagedOnStore(options, 3),
  (stage, leader) => {
    const { world, promiseMs } = stage
    const [first, second] = stage.others(leader) as [WorldNode, WorldNode]
    let endOutage: ReturnType<typeof world.store.loseStandby>
    const removeRule = world.store.install((_, { swap }) => {
      if (swap?.next.view.members.length === 2) endOutage ??= world.store.loseStandby()
      return undefined
    })
    stage.atEnd(removeRule)
    stage.atEnd(() => endOutage?.(false))
    const heals = [partition(stage, [first]), cutFromStore(stage, [first])]
    stage.after((OUTAGE + 1) * promiseMs, () => {
      for (const node of [leader, second]) node.crash()
      endOutage?.(true)
      for (const heal of heals) heal()
    })
  },
)

/** One member evicts the two others. The record is deleted, and the store now answers only those two. */
const evictionDeleted = once(
  'eviction-deleted',
  2 * OUTAGE + 2,
  (options) => stagedOnStore(options, 3, 0, { aloneMs: OUTAGE * options.timing.promiseMs }),
  (stage, leader) => {
    const { world, random, promiseMs } = stage
    const heal = cutFromStore(stage, stage.others(leader))
    partition(stage, [leader])
    stage.after(2.5 * promiseMs, () => {
      world.store.put(undefined)
      // As after a failover, the lost view is of another history.
      world.store.hasFailedOver = true
      heal()
      stage.after(random.pick([1, 2 * OUTAGE]) * promiseMs, cutFromStore(stage, [leader]))
    })
  },
)

export const storeFailovers: readonly Schedule[] = [
  standbyLags,
  standbyMissesCluster,
  witnessedFailover,
  triedCopy,
  replacedMembersReturn,
  unacknowledgedView,
  evictionDeleted,
]
