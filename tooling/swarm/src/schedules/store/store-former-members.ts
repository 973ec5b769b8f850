/** A former member finds a record that does not continue its cluster, while that cluster runs. */
import { attachmentOf, type SharedRecord, versionOf } from '@holdfast/membership/internal'
import type { WorldNode } from '../../base/world-node.ts'
import type { StoreSetup } from '../../world/options.ts'
import { type Schedule, withGrace } from '../script/schedule.ts'
import { hasMember, isActiveWithout, type Stage } from '../script/stage.ts'
import { clusterOf, forbid, moveToCopy } from './store-copies.ts'
import { cutOff } from './store-deaths.ts'
import { cutFromStore, once } from './store-failovers.ts'
import { OUTAGE, stagedOnStore } from './store-worlds.ts'

export interface Variant {
  /** How many nodes start at once, and how many later. Default: three at once. */
  readonly nodes?: readonly [number, number]
  readonly store?: Partial<StoreSetup>
  readonly graceInLeases?: number
  play(stage: Stage, leader: WorldNode): void
}

/** One script for several stories, of which the seed picks one. Nodes restart in their pods by default. */
export function inVariants(
  name: string,
  lengthInLeases: number,
  variants: readonly Variant[],
): Schedule {
  // A sweep gives a script seeds at a fixed distance. The prime keeps them from all picking one variant.
  const of = (seed: number): Variant => variants[(seed % 101) % variants.length] as Variant
  return once(
    name,
    lengthInLeases,
    (options) => {
      const { nodes: [count, late] = [3, 0], store, graceInLeases = 0 } = of(options.seed)
      // These worlds are long, and are about membership.
      const clients = options.clients.filter(({ kind }) => kind === 'worker').slice(0, 2)
      const base = withGrace({ ...options, clients }, graceInLeases * options.timing.promiseMs)
      return stagedOnStore(base, count, late, { keepsPods: true, ...store })
    },
    (stage, leader) => of(stage.world.options.seed).play(stage, leader),
  )
}

/** Without a record, only the given timing tells a node the lease duration. */
export function restart(stage: Stage, node: WorldNode): void {
  stage.world.givenTimings.set(node.name, stage.world.options.timing)
  stage.restart(node)
}

const REDEEMED = { id: 'redeemed', text: '', forMs: 1e9, mayReappear: false }

/** A backup of a stopped cluster with a ticket that was redeemed since, or a copy on which a successor has run. */
function otherRecord({ world, random }: Stage, isBackup = random.chance(1, 2)): SharedRecord {
  const record = world.store.record as SharedRecord
  const { founded, epoch } = record.view
  const view = { ...record.view, members: [], ghosts: [] }
  const attachment = attachmentOf({ era: founded + epoch, serial: 1 }, undefined, [REDEEMED])
  const stamp = random.hex16() + random.hex16() + versionOf(record).serial
  const backup = { ...record, view, attachment, stamp }
  const early = { ...versionOf(backup), era: founded }
  if (isBackup)
    return {
      ...backup,
      view: { ...view, founded: Math.max(0, founded - 9), epoch: 1, lastActive: 0 },
      active: 1,
    }
  return {
    ...backup,
    view: { ...view, clusterId: random.hex16(), founded: founded + 1 },
    predecessors: [early],
  }
}

/** All but the former members lose the store as it loses the record. Those must wait for them, and no longer. */
function loseRecord(stage: Stage, former: readonly WorldNode[], record?: SharedRecord): void {
  const { world, promiseMs } = stage
  const { store, simulation } = world
  const { graceMs = 0 } = world.options.timing
  const known = [undefined, store.record?.view.clusterId, record?.view.clusterId]
  const hasNewCluster = (): boolean => !known.includes(store.record?.view.clusterId)
  const others = stage.others(...former)
  cutFromStore(stage, others)
  store.put(record)
  // The new cluster repeats epochs.
  store.hasFailedOver = true
  for (const { name } of former) world.givenTimings.set(name, world.options.timing)
  let reliedOnUntil = 0
  forbid(stage, 'a former member has started a second cluster', () => {
    if (others.some((one) => one.machine?.membership.leaseRemaining(one.localNow())))
      reliedOnUntil = simulation.now + graceMs
    return hasNewCluster() && simulation.now <= reliedOnUntil
  })
  const hasTicket = (): boolean => store.record?.attachment?.items[0]?.id === REDEEMED.id
  forbid(stage, 'a redeemed ticket is back', () => hasNewCluster() && hasTicket())
  stage.expectRecovery((2 * OUTAGE + 3) * promiseMs + graceMs, () =>
    hasNewCluster() ? undefined : 'no former member has started a cluster',
  )
}

function loseAndRestart(stage: Stage, node: WorldNode): void {
  loseRecord(stage, [node], stage.random.pick([undefined, otherRecord(stage)]))
  restart(stage, node)
}

function stepsDownWithoutFiles(stage: Stage, node: WorldNode): void {
  const { tmp, pod } = stage.world.registers.of(node).host
  for (const directory of [tmp, pod]) {
    directory.files.clear()
    directory.fault = 'full'
  }
  loseRecord(stage, [node], stage.random.pick([undefined, otherRecord(stage)]))
}

function crashLoops(stage: Stage, node: WorldNode): void {
  loseRecord(stage, [node])
  const loop = (): void => {
    if (stage.world.store.record !== undefined) return
    restart(stage, node)
    stage.after(3 * stage.promiseMs, loop)
  }
  loop()
}

/** Its last read as a non-member is still open. */
function diesAtAdmission(stage: Stage): void {
  const [{ store }, joiner] = [stage.world, stage.node('n4')]
  const isListed = (): boolean =>
    store.record?.view.members.some(({ node }) => node === 'n4') === true
  const heal = store.install((node) =>
    node === 'n4' ? { answerLateMs: stage.promiseMs / 4 } : undefined,
  )
  stage.atEnd(heal)
  joiner.start()
  stage.when(
    () => isListed() && hasMember(joiner, joiner),
    () => {
      heal()
      loseAndRestart(stage, joiner)
    },
  )
}

/** The only member dies before it learns that it has admitted two more. */
function diesWhileAdmitting(stage: Stage, node: WorldNode): void {
  const { store } = stage.world
  const meanwhile = (): void => {
    node.crash()
    stage.after(stage.promiseMs / 2, () => loseAndRestart(stage, node))
  }
  const heal = store.install((_, { swap }) => {
    if (swap?.next.view.members.length !== 3) return undefined
    heal()
    return { meanwhile }
  })
  stage.atEnd(heal)
  for (const name of ['n2', 'n3']) restart(stage, stage.node(name))
}

function hasEvictedTheOthers(stage: Stage, node: WorldNode): void {
  cutOff(stage, stage.others(node))
  stage.when(
    () => node.machine?.view?.members.length === 1,
    () => loseAndRestart(stage, node),
  )
}

/** The clocks of the two pods differ, so one's wait says nothing to the other. */
function twoShareAVolume(stage: Stage): void {
  const former = [stage.node('n1'), stage.node('n2')]
  loseRecord(stage, former)
  for (const node of former) restart(stage, node)
}

/** The members write their record back while the former one waits or is down. Later they lose it for good. */
function losesRecordTwice(isDown: boolean, isSameLoss = !isDown): Variant['play'] {
  return (stage, node) => {
    const { world, promiseMs } = stage
    const heal = world.store.cut(
      stage.others(node).map(({ name }) => name),
      'loudly',
    )
    const { record } = world.store
    world.store.put(undefined)
    stage.isolate(node)
    restart(stage, node)
    stage.after(promiseMs / 5, () => {
      if (isDown) node.crash()
      world.store.put(record)
      heal()
    })
    stage.after((OUTAGE - 1) * promiseMs, () => {
      loseRecord(stage, [node], isSameLoss ? undefined : otherRecord(stage))
      restart(stage, node)
    })
  }
}

/** The last process of the machine that reports its view has missed the admission of two remote members. */
function neighbourLags(stage: Stage, node: WorldNode): void {
  const { world, promiseMs } = stage
  const [laggard, far] = [stage.others(node)[0] as WorldNode, ['n3', 'n4'].map(stage.node)]
  stage.isolate(laggard)
  stage.atEnd(world.store.cut([laggard.name], 'loudly'))
  for (const one of far) {
    world.farNodes.add(one.name)
    one.start()
  }
  stage.when(
    () => far.every((one) => isActiveWithout(one, laggard)),
    () => {
      node.crash()
      stage.after(promiseMs, () => {
        laggard.crash()
        loseAndRestart(stage, node)
      })
    },
  )
}

/** Before this cluster, the pod was in one whose wall clock was far ahead. */
function knowsALaterEra(stage: Stage, node: WorldNode): void {
  const { store, registers } = stage.world
  const { view } = store.record as SharedRecord
  const ahead = {
    ...view,
    clusterId: 'ahead',
    founded: view.founded + 1e6,
    members: [],
    ghosts: [],
  }
  const known = { view: ahead, serial: 1 }
  registers.of(node).register.answer({ kind: 'register-request', request: 0, withinMs: 1, known })
  stage.after(2 * stage.promiseMs, () => loseAndRestart(stage, node))
}

/** A wrong DNS entry leads one member to a copy. The others go on, and answer its probes. */
function staysOnACopy(stage: Stage, node: WorldNode): void {
  const copy = stage.world.store.copy()
  const { record } = copy
  stage.after(stage.promiseMs, () => moveToCopy(stage, node, copy))
  forbid(stage, 'a former member has started a cluster on a copy', () => copy.record !== record)
}

/** Nobody waits for a cluster whose members have all died on this machine. */
function allDiedHere(stage: Stage, node: WorldNode): void {
  for (const other of stage.others(node)) other.crash()
  stage.world.store.put(undefined)
  stage.world.store.hasFailedOver = true
  restart(stage, node)
  stage.expectService(3.5 * stage.promiseMs, [node])
}

/** But its PID files still show that a backup is older. */
function allDiedBeforeRestore(stage: Stage, node: WorldNode): void {
  for (const other of stage.others(node)) other.crash()
  stage.world.registers.of(node).host.pod.files.clear()
  loseRecord(stage, [node], otherRecord(stage, true))
  restart(stage, node)
}

/** Nobody waits for a cluster whose successor has come and gone meanwhile. */
function missesASuccessor(stage: Stage, node: WorldNode): void {
  const [{ store }, old] = [stage.world, clusterOf(node)]
  const heir = stage.others(node)[0] as WorldNode
  node.crash()
  stage.abandon(heir)
  restart(stage, heir)
  stage.when(
    () => clusterOf(heir) !== old && isActiveWithout(heir, node),
    () => heir.give({ kind: 'leave' }),
  )
  stage.when(
    () => store.record?.view.members.length === 0,
    () => {
      restart(stage, node)
      stage.expectService(3.5 * stage.promiseMs, [node])
    },
  )
}

/** The pod of a dead single node sees its successor's record, without joining. Then its own is restored. */
function seesASuccessor(stage: Stage, node: WorldNode): void {
  const [{ record }, heir] = [stage.world.store, stage.node('n2')]
  node.crash()
  stage.isolate(node)
  heir.start()
  stage.when(
    () => isActiveWithout(heir, node),
    () => {
      restart(stage, node)
      stage.after(stage.promiseMs, () => loseRecord(stage, [node], record))
    },
  )
}

export const formerMembers: readonly Schedule[] = [
  inVariants('former-member', 2 * OUTAGE + 4, [
    { play: stepsDownWithoutFiles },
    { play: loseAndRestart },
    { play: loseAndRestart, store: { keepsPods: false, tmp: 'kept' } },
    { play: loseAndRestart, store: { sharesMachine: true, isOnLoopback: true } },
    { play: loseAndRestart, graceInLeases: 3 },
    { play: crashLoops },
    { play: staysOnACopy },
  ]),
  inVariants('former-member-races', 2 * OUTAGE + 4, [
    { play: diesAtAdmission, nodes: [3, 1] },
    { play: diesWhileAdmitting, nodes: [1, 2] },
    { play: hasEvictedTheOthers },
    { play: twoShareAVolume, nodes: [5, 0], store: { tmp: 'shared' } },
    { play: losesRecordTwice(false) },
    { play: losesRecordTwice(true) },
    { play: neighbourLags, nodes: [2, 2], store: { sharesMachine: true } },
    { play: knowsALaterEra },
    { play: allDiedHere, store: { sharesMachine: true } },
    { play: allDiedHere, nodes: [1, 0] },
    { play: missesASuccessor, nodes: [2, 0] },
    { play: allDiedBeforeRestore, store: { sharesMachine: true } },
    { play: seesASuccessor, nodes: [1, 1] },
    { play: losesRecordTwice(true, true) },
  ]),
]
