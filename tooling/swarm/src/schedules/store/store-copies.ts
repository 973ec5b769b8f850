/** A database is copied or restored, or the nodes of one machine die. */
import type { WorldNode } from '../../base/world-node.ts'
import { Violation } from '../../checkers/checker.ts'
import type { Carried } from '../../world/packet-path.ts'
import type { SimStore } from '../../world/store/sim-store.ts'
import type { Schedule } from '../script/schedule.ts'
import { hasMember, inRounds, isActiveWithout, type Stage } from '../script/stage.ts'
import { expectNoStop, OUTAGE, stagedOnStore } from './store-worlds.ts'

export const clusterOf = ({ machine }: WorldNode): string | undefined => machine?.view?.clusterId

export function forbid(stage: Stage, sentence: string, happens: () => boolean): void {
  stage.when(happens, () => {
    throw new Violation('one-record', sentence)
  })
}

/** The node uses a copy of the store until the end of the round. The checkers leave a cluster on that copy out. */
export function moveToCopy(stage: Stage, node: WorldNode, copy: SimStore): void {
  const { world } = stage
  world.rightfulCluster = world.store.record?.view.clusterId
  world.otherStores.set(node.name, copy)
  stage.atEnd(() => {
    node.crash()
    world.otherStores.delete(node.name)
    world.rightfulCluster = undefined
  })
}

/**
 * A node starts on a copy of the store that is old, or as fresh as a database branch. It has a new name, or
 * the exclusive name of a member that has just died. The node may reach no member, and the copy may be
 * refreshed while the node waits.
 */
const nodeOnCopy = inRounds({
  name: 'node-on-a-copy',
  prepare: (options) => stagedOnStore(options, 3, 1, { exclusiveName: options.seed % 2 === 0 }),
  lengthInLeases: OUTAGE + 5,
  round(stage) {
    const { world, random, promiseMs } = stage
    if (world.counts.rounds > 1) return
    const copy = world.store.copy()
    const node = stage.node(random.pick(['n1', 'n3', 'n4']))
    const members = stage.others(node)
    stage.after(random.pick([0, promiseMs]), () => {
      node.crash()
      if (random.chance(1, 2)) world.addresses.move(node.name)
      if (random.chance(1, 3)) stage.isolate(node)
      moveToCopy(stage, node, copy)
      const hasNewAddress = random.chance(1, 3)
      if (hasNewAddress) copy.addressOf = () => 'copy'
      if (hasNewAddress) forbidPackets(stage, node, members)
      node.start()
      const isIn = (): boolean =>
        world.store.record?.view.members.some((one) => one.incarnation === node.incarnation) ===
        true
      forbid(stage, `${node.name} was admitted from a copy`, isIn)
      forbid(
        stage,
        `${node.name} goes on with the cluster in a copy`,
        () => clusterOf(node) === world.rightfulCluster,
      )
      expectNoStop(stage, (OUTAGE + 3) * promiseMs, members)
      stage.expectRecovery((OUTAGE + 3) * promiseMs, () =>
        clusterOf(node) === undefined
          ? `${node.name} has founded no cluster on its copy`
          : undefined,
      )
      if (node.name === 'n4' && !hasNewAddress) copyAgain(stage, copy)
    })
  },
})

function forbidPackets(stage: Stage, node: WorldNode, members: readonly WorldNode[]): void {
  stage.install(({ from, to, packet }) => {
    const carried = packet as Carried
    const isMessage = carried.kind === 'value' && carried.packet.datagrams.length > 0
    if (isMessage && from === node.name && members.some(({ name }) => name === to))
      throw new Violation('one-record', `${from} is on a copy, and has sent a message to ${to}`)
    return 'pass'
  })
}

/**
 * The second copy has no write from after the node's probe, because no rule could distinguish such a copy
 * from the store.
 */
function copyAgain(stage: Stage, copy: SimStore): void {
  const { record } = stage.world.store
  stage.after(stage.promiseMs / 2, () => copy.put(record))
}

/**
 * One member's store requests begin to reach a copy, as after a proxy is reconfigured. The leader may leave
 * just then.
 */
const memberOnCopy = inRounds({
  name: 'member-on-a-copy',
  prepare: (options) => stagedOnStore(options, 3, 0, { hasTimeline: options.seed % 3 === 0 }),
  lengthInLeases: OUTAGE + 3,
  round(stage, leader) {
    const { world, random, promiseMs } = stage
    if (world.counts.rounds > 1) return
    const old = world.store.copy()
    const node = random.pick(stage.others())
    const { machine } = node
    stage.after(promiseMs, () => {
      // No rule keeps the leader from writing to a copy that has its newest write.
      const copy = random.chance(1, 3) ? world.store.copy() : old
      const { record } = copy
      moveToCopy(stage, node, copy)
      const leaves = node !== leader && copy === old && random.chance(1, 2)
      if (leaves) stage.abandon(leader)
      if (leaves) leader.give({ kind: 'leave' })
      forbid(
        stage,
        `${node.name} wrote to a copy`,
        () => copy === old && !machine?.stopped && copy.record !== record,
      )
      stage.expect((copy === old ? OUTAGE : OUTAGE + 1.5) * promiseMs, () =>
        machine?.stopped ? undefined : `${node.name} is still a member, on a copy`,
      )
      // The last of two members has no lease while it evicts the other.
      if (!leaves) expectNoStop(stage, OUTAGE * promiseMs, stage.others(node))
    })
  },
})

/** All nodes of one machine die. The next one takes over the locks once the clients' leases have expired. */
const machineProvesDeath = inRounds({
  name: 'machine-proves-death',
  prepare: (options) => stagedOnStore(options, 3, 0, { sharesMachine: true }),
  lengthInLeases: 4,
  round(stage) {
    const { world, random, promiseMs } = stage
    const [next, ...others] = stage.others() as [WorldNode, ...WorldNode[]]
    for (const { client } of world.workingClients) if (random.chance(1, 2)) client.hang(promiseMs)
    for (const node of others) {
      stage.abandon(node)
      node.crash()
    }
    if (random.chance(1, 2)) stage.restart(next)
    stage.expectService(3 * promiseMs, [next])
  },
})

/**
 * One member provably dies, and the other two are partitioned together. A joining node must wait for those.
 */
const oneDeathProven = inRounds({
  name: 'one-death-proven',
  prepare: (options) => stagedOnStore(options, 3, 1, { sharesMachine: true }),
  lengthInLeases: OUTAGE + 2,
  round(stage) {
    const { world, random } = stage
    if (world.counts.rounds > 1) return
    const dies = random.pick(stage.others())
    const living = stage.others(dies).map(({ name }) => name)
    stage.atEnd(world.store.cut(living))
    stage.isolate(stage.node('n4'))
    stage.abandon(dies)
    dies.crash()
    stage.node('n4').start()
  },
})

/** A backup comes back whose only member has died or left, while its successor runs. A node starts at that moment. */
const deadMemberRestored = inRounds({
  name: 'dead-member-restored',
  prepare: (options) =>
    stagedOnStore(options, 1, 1, { sharesMachine: true, isOnLoopback: options.seed % 2 === 0 }),
  lengthInLeases: 7,
  round(stage, first) {
    const { world, random, promiseMs } = stage
    if (world.counts.rounds > 1) return
    const joiner = stage.node('n2')
    const putBack = (backup: SimStore['record']): void => {
      expectNoStop(stage, 2 * promiseMs)
      world.store.put(backup)
      joiner.start()
      stage.expectRecovery(2 * promiseMs, () =>
        hasMember(first, joiner) ? undefined : 'n2 is no member',
      )
    }
    // A successor that starts late first watches the record.
    const runs = (): boolean => isActiveWithout(first, joiner)
    const restore = (backup: SimStore['record']): void =>
      stage.after(3 * promiseMs, () => stage.when(runs, () => putBack(backup)))
    if (random.chance(1, 2)) {
      restore(world.store.record)
      stage.restart(first)
      return
    }
    first.give({ kind: 'leave' })
    stage.when(
      () => world.store.record?.view.members.length === 0,
      () => restore(world.store.record),
    )
  },
})

/**
 * The same, but the successor runs on another machine, so the first machine's PID files do not show it.
 */
const restoredElsewhere = inRounds({
  name: 'restored-under-another-machine',
  prepare: (options) => stagedOnStore(options, 1, 1, { sharesMachine: true }),
  lengthInLeases: 14,
  round(stage, first) {
    const { world, random, promiseMs } = stage
    if (world.counts.rounds > 1) return
    const successor = stage.node('n2')
    world.farNodes.add(successor.name)
    stage.abandon(first)
    if (random.chance(1, 2)) first.crash()
    else first.give({ kind: 'leave' })
    const restore = (backup: SimStore['record']): void => {
      expectNoStop(stage, 2 * promiseMs, [successor])
      world.store.put(backup)
      world.abandoned.delete(first.name)
      first.start()
      stage.expectService(2 * promiseMs, world.nodes)
    }
    const succeed = (backup: SimStore['record']): void =>
      stage.when(
        () => isActiveWithout(successor, first),
        () => stage.after(promiseMs / 2, () => restore(backup)),
      )
    stage.when(
      () => first.state !== 'running',
      () => {
        successor.start()
        stage.after(promiseMs / 2, () => succeed(world.store.record))
      },
    )
  },
})

export const storeCopies: readonly Schedule[] = [
  nodeOnCopy,
  memberOnCopy,
  machineProvesDeath,
  oneDeathProven,
  deadMemberRestored,
  restoredElsewhere,
]
