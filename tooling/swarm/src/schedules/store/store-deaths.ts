/** Nobody waits for a provably dead process, and no new process starts a wait again. */
import { deathOf, evictionOf } from '@holdfast/membership/internal'
import type { WorldNode } from '../../base/world-node.ts'
import { exitProcess, killAll } from '../../faults/store-faults.ts'
import { Holder } from '../script/holder.ts'
import type { Schedule } from '../script/schedule.ts'
import { epochOf, isActiveWithout, type Stage } from '../script/stage.ts'
import { cutFromStore, once, partition } from './store-failovers.ts'
import { expectNoStop, OUTAGE, stagedOnStore } from './store-worlds.ts'

function threeNodes(keepsPods: boolean, late = 0): Parameters<typeof once>[2] {
  return (options) =>
    stagedOnStore(options, 3, late, { keepsPods, hasTimeline: options.seed % 2 === 1 })
}

/** Two of three are frozen until they are evicted, and restart within their processes. */
const mostFrozen = once('most-frozen', 6, threeNodes(false), (stage) => {
  const { world, random, promiseMs } = stage
  const frozen = stage.others(random.pick(world.nodes))
  for (const node of frozen) node.pause()
  stage.after(1.5 * promiseMs, () => {
    for (const node of frozen) {
      node.resume()
      stage.when(
        () => node.state === 'down',
        () => node.start(),
      )
    }
    stage.expectService(3 * promiseMs, world.nodes)
  })
})

/** Most or all containers restart. Later their new processes are partitioned, and must be waited for. */
const containersRestart = once(
  'containers-restart',
  OUTAGE + 6,
  threeNodes(true),
  (stage, leader) => {
    const { world, random, promiseMs } = stage
    for (const node of stage.others(random.pick([leader, undefined]))) stage.restart(node)
    stage.expectService(3.5 * promiseMs, world.nodes)
    stage.after(4 * promiseMs, () => cutOff(stage, stage.others(leader)))
  },
)

export function cutOff(stage: Stage, nodes: readonly WorldNode[]): void {
  partition(stage, nodes)
  cutFromStore(stage, nodes)
}

/** Two of three exit, and can tell only their peer. */
const mostExit = once('most-exit', 4, threeNodes(false), (stage) => {
  const { world, random, promiseMs } = stage
  const survivor = random.pick(world.nodes)
  const others = stage.others(survivor)
  for (const node of others) {
    stage.abandon(node)
    exitProcess(world, node)
  }
  cutOff(stage, others)
  stage.expectService(3 * promiseMs, [survivor])
})

function expectTakeover(stage: Stage, inLeases: number): void {
  const { nodes } = stage.world
  const epoch = Math.max(...nodes.map(epochOf))
  let missing: string | undefined = 'no node has taken over'
  const hasTakenOver = (node: WorldNode): boolean =>
    epochOf(node) > epoch && node.machine?.membership.mayTakeOver(node.localNow()) === true
  stage.when(
    () => nodes.some(hasTakenOver),
    () => {
      missing = undefined
    },
  )
  stage.expectRecovery(inLeases * stage.promiseMs, () => missing)
}

/** Pods are replaced in turn, without a proof of death. Each lives shorter than the outage time. */
const podsCrashLoop = once(
  'pods-crash-loop',
  2 * OUTAGE + 3,
  threeNodes(false),
  (stage, leader) => {
    const loop = (node: WorldNode): void => {
      stage.restart(node)
      stage.after(4 * stage.promiseMs, () => loop(node))
    }
    expectTakeover(stage, 2 * OUTAGE + 2)
    for (const node of stage.others(leader)) loop(node)
    stage.after(2 * stage.promiseMs, () => loop(leader))
  },
)

/** The last member's container restarts while it waits for the others, which may be alive. */
const waiterRestarts = once('waiter-restarts', 2 * OUTAGE, threeNodes(true), (stage, leader) => {
  cutOff(stage, stage.others(leader))
  expectTakeover(stage, OUTAGE + 3.5)
  stage.after((OUTAGE - 1) * stage.promiseMs, () => stage.restart(leader))
})

/**
 * A node watches a stale record for most of the outage time, while the members go on. Then that record
 * becomes the store's: by a failover, or because the copy that has it takes the original's address.
 */
const watchedElsewhere = once(
  'watched-elsewhere',
  2 * OUTAGE + 2,
  (options) => stagedOnStore(options, 2, 1, { hasTimeline: true }),
  (stage) => {
    const { world, promiseMs } = stage
    const [members, watcher] = [stage.others(), stage.node('n3')]
    const stale = world.store.copy()
    if (world.options.seed % 2 === 0) stale.addressOf = () => 'copy'
    world.otherStores.set(watcher.name, stale)
    partition(stage, members)
    watcher.start()
    stage.after((OUTAGE - 1) * promiseMs, () => {
      cutFromStore(stage, members)
      world.store.promote(stale.record, world.options.seed % 2 === 0 ? stale.timeline : undefined)
      world.store.journal = stale.journal
      world.otherStores.delete(watcher.name)
      stage.restart(watcher)
    })
  },
)

/** A failover loses the eviction of two members. They go on, and then die on the evicting member's machine. */
const deathAfterFailover = once(
  'death-after-failover',
  OUTAGE + 2,
  (options) =>
    stagedOnStore(options, 3, 0, {
      hasTimeline: true,
      sharesMachine: true,
      aloneMs: OUTAGE * options.timing.promiseMs,
    }),
  (stage, leader) => {
    const { world, promiseMs } = stage
    const { record } = world.store
    const others = stage.others(leader) as [WorldNode, WorldNode]
    const reachStandby = cutFromStore(stage, others)
    partition(stage, others)
    const exit = (): void => {
      for (const node of others) {
        stage.abandon(node)
        exitProcess(world, node)
      }
    }
    stage.when(
      () => leader.machine?.view?.members.length === 1,
      () => {
        stage.atEnd(world.store.cut([leader.name], 'loudly'))
        world.store.promote(record)
        reachStandby()
        // Their last message goes only to the members of their own view.
        if (world.options.seed % 2 === 1) stage.after(promiseMs / 10, exit)
        else stage.when(() => others.every((node) => epochOf(node) > epochOf(leader)), exit)
        stage.expect(4 * promiseMs, () =>
          isActiveWithout(leader, others[0]) ? 'a lost view is active' : undefined,
        )
      },
    )
  },
)

/** The members lose the store just as `replace` changes it. A node that cannot reach them starts on it. */
function startBeside(stage: Stage, name: string, replace: () => void): void {
  const running = stage.others().filter((node) => node.state === 'running')
  cutOff(stage, running)
  replace()
  stage.node(name).start()
}

/** A node of another host has waited on a copy with the store's address. That copy replaces the store. */
const watchedByOthers = once(
  'watched-by-others',
  2 * OUTAGE + 2,
  (options) => stagedOnStore(options, 2, 2, { hasTimeline: true }),
  (stage) => {
    const { world, promiseMs } = stage
    const [copy, watcher] = [world.store.copy(), stage.node('n3')]
    world.otherStores.set(watcher.name, copy)
    partition(stage, stage.others())
    watcher.start()
    stage.after((OUTAGE - 1) * promiseMs, () => {
      watcher.crash()
      world.otherStores.delete(watcher.name)
      world.store.journal = copy.journal
      startBeside(stage, 'n4', () => world.store.promote(copy.record, copy.timeline))
    })
  },
)

/**
 * A store without a timeline gets a record whose only member is dead, and has successors. It is a backup, with
 * the proof in the journal or in the pod, or a copy whose own journal has the proof.
 */
const deadWithSuccessors = once(
  'dead-with-successors',
  OUTAGE + 8,
  (options) =>
    stagedOnStore(options, 1, 3, { keepsPods: true, aloneMs: OUTAGE * options.timing.promiseMs }),
  (stage, first) => {
    const { world, promiseMs } = stage
    const { store, options } = world
    const { record } = store
    if (record === undefined) return
    const proof = (['copy', 'journal', 'pod'] as const)[options.seed % 3]
    const deaths = record.view.members.map((one) => ({ event: deathOf(one), ageMs: 0 }))
    for (const name of ['n2', 'n3']) stage.node(name).start()
    stage.after(2 * promiseMs, () => {
      if (proof === 'journal') exitProcess(world, first, 'store')
      else first.crash()
    })
    stage.after(5 * promiseMs, () =>
      startBeside(stage, proof === 'pod' ? first.name : 'n4', () => {
        store.put(proof === 'copy' ? { ...record, place: 'copy' } : record)
        if (proof === 'copy') store.exchange('copy', deaths, record)
        // The takeover repeats an epoch.
        store.hasFailedOver = true
      }),
    )
  },
)

/** A cluster on a copy has evicted the members. They overwrite its record, and later evict each other. */
const evictedOnCopy = once(
  'evicted-on-copy',
  OUTAGE + 6,
  (options) => stagedOnStore(options, 3),
  (stage, leader) => {
    const { world, random, promiseMs } = stage
    const { record } = world.store
    if (record === undefined) return
    const epoch = record.view.epoch + 2
    const view = { ...record.view, clusterId: random.hex16(), epoch, members: [] }
    const evictions = record.view.members.map((one) => ({
      event: evictionOf({ ...one, epoch }),
      ageMs: 1e6,
    }))
    world.store.exchange('store', evictions, record)
    world.store.put({ ...record, view, stamp: random.hex16() })
    expectNoStop(stage, 3 * promiseMs)
    stage.after(3.5 * promiseMs, () => cutOff(stage, stage.others(leader)))
  },
)

/** A container restarts in a loop. Each lives shorter than the start-up delay. */
const briefLives = once(
  'brief-lives',
  OUTAGE,
  (options) => stagedOnStore(options, 1, 0, { keepsPods: true }),
  (stage, node) => {
    const loop = (): void => {
      // A node notes its wait once per heartbeat. That of the default timing may be longer than this life.
      stage.world.givenTimings.set(node.name, stage.world.options.timing)
      stage.restart(node)
      stage.after(0.9 * stage.promiseMs, loop)
    }
    expectTakeover(stage, OUTAGE - 0.5)
    loop()
  },
)

/** A pod has watched an empty store. Much later it finds none again, because the record has just been deleted. */
const watchInterrupted = once(
  'watch-interrupted',
  OUTAGE + 2,
  (options) => stagedOnStore(options, 2, 1, { keepsPods: true }),
  (stage) => {
    const { world, promiseMs } = stage
    const [empty, watcher] = [world.store.copy(), stage.node('n3')]
    expectNoStop(stage, OUTAGE * promiseMs)
    empty.put(undefined)
    world.otherStores.set(watcher.name, empty)
    watcher.start()
    stage.after(promiseMs / 4, () => watcher.crash())
    stage.after(2 * promiseMs, () => {
      world.otherStores.delete(watcher.name)
      world.store.put(undefined)
      world.givenTimings.set(watcher.name, world.options.timing)
      watcher.start()
    })
  },
)

/** A backup is taken just before a takeover, so its journal has the whole wait. A new pod starts as it is restored. */
const journalRestored = once(
  'journal-restored',
  2 * OUTAGE + 6,
  (options) => stagedOnStore(options, 1, 2, { aloneMs: OUTAGE * options.timing.promiseMs }),
  (stage, first) => {
    const { world, promiseMs } = stage
    const [heir, late, epoch] = [stage.node('n2'), stage.node('n3'), epochOf(first)]
    first.crash()
    const { record } = world.store
    const restore = (journal: typeof world.store.journal): void => {
      expectNoStop(stage, OUTAGE * promiseMs, [heir])
      world.store.put(record)
      world.store.journal = journal
      world.givenTimings.set(late.name, world.options.timing)
      late.start()
    }
    heir.start()
    stage.when(
      () => epochOf(heir) > epoch,
      () => stage.after(2 * promiseMs, restore.bind(null, world.store.journal)),
    )
  },
)

/**
 * All nodes die, on some seeds with the primary. An operator declares that before or after new ones have started.
 * Later the store fails over to the declared record, while the new members live.
 */
const allDeclaredDead = once(
  'all-declared-dead',
  2 * OUTAGE + 6,
  (options) =>
    stagedOnStore(options, 3, 1, { hasTimeline: true, tmp: options.seed % 4 < 2 ? 'new' : 'kept' }),
  (stage) => {
    const { world, random, promiseMs } = stage
    const { store } = world
    const [nodes, backup] = [stage.others(), store.record]
    const holder = new Holder(stage, stage.node('n1'), 'declared')
    stage.after(promiseMs, () => {
      const dead = killAll(nodes)
      // It finds no node any more, and uses its locks until its lease expires.
      holder.nodes = []
      if (world.options.seed % 2 === 0) store.promote(backup)
      const { record } = store
      const declareMs = random.pick([0, 0.5 * promiseMs])
      stage.after(declareMs, () => store.declareDead(dead, true))
      stage.after(1, () => {
        for (const node of nodes) node.start()
        new Holder(stage, stage.node('n2'), 'declared').nodes = nodes
        expectTakeover(stage, OUTAGE - 0.5)
      })
      stage.after((OUTAGE + 1) * promiseMs, () =>
        startBeside(stage, 'n4', () => store.promote(record)),
      )
    })
  },
)

export const storeDeaths: readonly Schedule[] = [
  mostFrozen,
  containersRestart,
  mostExit,
  podsCrashLoop,
  waiterRestarts,
  watchedElsewhere,
  deathAfterFailover,
  watchedByOthers,
  deadWithSuccessors,
  evictedOnCopy,
  briefLives,
  watchInterrupted,
  journalRestored,
  allDeclaredDead,
]
