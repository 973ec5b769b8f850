/** Hosts and stores behave in the odd ways against which the register guards. */
import type { WorldNode } from '../../base/world-node.ts'
import type { SimHost } from '../../world/store/sim-host.ts'
import type { Schedule } from '../script/schedule.ts'
import { hasMember, type Stage } from '../script/stage.ts'
import { forbid } from './store-copies.ts'
import { inVariants, restart, type Variant } from './store-former-members.ts'
import { expectNoStop, OUTAGE } from './store-worlds.ts'

const ENTRIES = [{ event: 'event', ageMs: 0 }]
const ON_ONE_MACHINE = { nodes: [3, 1], store: { sharesMachine: true } } as const

/** Each container gets the PID of the last one, and finds its files. Each restart is like the first. */
function restartsOften(stage: Stage): void {
  const { world, promiseMs } = stage
  for (const round of [0, 1, 2])
    stage.after(4 * round * promiseMs, () => {
      for (const node of world.nodes) restart(stage, node)
      stage.expectService(3.9 * promiseMs, world.nodes)
    })
  stage.expect(12 * promiseMs, () => {
    const names = world.registers.of(stage.node('n1')).host.tmp.names()
    return names.length > 3 ? `PID files pile up: ${names}` : undefined
  })
}

/** Runs the action when a new node, which has no client yet, has been admitted. */
function withJoiner(action: (stage: Stage, joiner: WorldNode, host: SimHost) => void): Variant {
  const play = (stage: Stage): void => {
    const joiner = stage.node('n4')
    stage.abandon(joiner)
    joiner.start()
    stage.when(
      () => hasMember(joiner, joiner),
      () => action(stage, joiner, stage.world.registers.of(joiner).host),
    )
  }
  return { ...ON_ONE_MACHINE, play }
}

function firstClientOn(fault: 'full' | 'read-only'): Variant {
  return withJoiner(({ world }, joiner, { tmp }) => {
    tmp.fault = fault
    world.registers.acceptClient(joiner)
    tmp.fault = undefined
    joiner.crash()
  })
}

const firstClientDuringProbe = withJoiner(({ world, others }, joiner, { pid }) => {
  const { incarnation } = joiner
  for (const node of others(joiner))
    world.registers.of(node).host.beforeProbe = (probed): void => {
      if (probed !== pid || joiner.incarnation !== incarnation) return
      world.registers.acceptClient(joiner)
      joiner.crash()
    }
})

const damagedPidFile = withJoiner(({ world }, joiner, { tmp }) => {
  const { incarnation = '' } = joiner
  world.registers.acceptClient(joiner)
  joiner.crash()
  tmp.write(incarnation, tmp.read(incarnation)?.replace('hadClients', 'damaged') ?? '')
})

const cleanedDirectory = withJoiner((stage, { incarnation = '' }, { tmp }) =>
  stage.after(stage.promiseMs, () => {
    tmp.files.clear()
    stage.expect(2 * stage.promiseMs, () =>
      tmp.read(incarnation) ? undefined : 'a PID file stays lost',
    )
  }),
)

/** The store fails over between two calls of a request, or the state machine has just given that request up. */
function failsOverInRequest(isLate: boolean): Variant {
  const play = ({ world: { store }, atEnd }: Stage): void => {
    const promote = (): void => store.promote(store.record)
    const heal = store.install((_, { swap }) => {
      if (isLate === (swap === undefined)) return undefined
      heal()
      if (isLate) promote()
      return isLate ? { isAbandoned: true } : { meanwhile: promote }
    })
    atEnd(heal)
  }
  return { play, store: { hasTimeline: true }, nodes: [isLate ? 1 : 3, 0] }
}

function reachesStandbyFirst({ world: { store }, after, promiseMs }: Stage): void {
  store.isStandby = true
  after(promiseMs, () => store.promote(store.record))
}

function ignoresNames({ world: { store } }: Stage): void {
  const { record } = store
  store.secondName = 'ignored'
  store.put(undefined)
  store.exchange('store', ENTRIES, record)
  store.put(record)
}

/** The cluster is named like the journal of another, and a later release has written its own journal. */
function namesCollide(stage: Stage): void {
  const { store } = stage.world
  const journal = (format: number): string =>
    JSON.stringify({ format, place: 'store', entries: [] })
  store.journal = { stamp: 'later', text: journal(2) }
  store.exchange('store', ENTRIES, store.record)
  store.stranger = { stamp: 'stranger', text: journal(1) }
  store.put(undefined)
  expectNoStop(stage, (OUTAGE + 2) * stage.promiseMs)
}

function journalThat(secondName: 'hangs' | 'needs-check'): Variant {
  const play = (stage: Stage): void => {
    const { store, nodes } = stage.world
    store.secondName = secondName
    store.journal = undefined
    for (const node of nodes) restart(stage, node)
    stage.expectService(4.5 * stage.promiseMs, nodes)
    forbid(stage, 'the journal has made a request fail', () =>
      nodes.some((one) => one.machine?.membership.status(one.localNow()).store?.failure),
    )
  }
  return { play, nodes: [secondName === 'hangs' ? 1 : 3, 0] }
}

/** Around an admission, reads return the record of the last cluster. */
function readsRetiredRecord(stage: Stage, node: WorldNode): void {
  const { store, simulation } = stage.world
  const [then, joiner] = [simulation.now, stage.node('n2')]
  let isStale = false
  restart(stage, node)
  stage.lose(['join'], { from: joiner, until: () => isStale })
  stage.after(4 * stage.promiseMs, () => restart(stage, joiner))
  stage.after(6 * stage.promiseMs, () => {
    const heal = store.install((name, { seat }) => {
      if (name !== joiner.name) return undefined
      isStale = true
      if (seat !== undefined) heal()
      return { staleMs: simulation.now - then, isAbandoned: seat === undefined }
    })
    stage.atEnd(heal)
  })
}

export const registerFaults: readonly Schedule[] = [
  inVariants('odd-hosts', 13, [
    { play: restartsOften, store: { tmp: 'kept' } },
    { play: () => undefined, store: { tmp: 'shared' } },
    firstClientOn('full'),
    firstClientOn('read-only'),
    firstClientDuringProbe,
    damagedPidFile,
    cleanedDirectory,
  ]),
  inVariants('odd-stores', 10, [
    failsOverInRequest(false),
    failsOverInRequest(true),
    { play: reachesStandbyFirst, store: { hasTimeline: true }, nodes: [1, 0] },
    { play: ignoresNames },
    { play: namesCollide },
    journalThat('hangs'),
    journalThat('needs-check'),
    { play: readsRetiredRecord, nodes: [1, 1] },
    { play: () => undefined, store: { addressesDiffer: true } },
  ]),
]
