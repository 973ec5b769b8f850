/** The toolkit for scripted schedules: fault injection, waiting and expectations, organized in rounds. */

import type { Epoch, Millis, NodeName } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'
import { isolate } from '@holdfast/simulator'
import type { Flight, Rule } from '@holdfast/simulator/internal'
import type { WorldNode } from '../../base/world-node.ts'
import { Violation } from '../../checkers/checker.ts'
import { logAbsence, poll, watchNodes } from '../../faults/absences.ts'
import { replayDatagrams } from '../../faults/network-faults.ts'
import { missingView } from '../../world/conditions.ts'
import type { Carried } from '../../world/packet-path.ts'
import type { World } from '../../world/world.ts'
import type { Schedule } from './schedule.ts'

/** How often a script checks a condition, ms. */
const POLL_MS = 0.5
/** An expectation is also met if it held this long before its deadline, ms. */
const EARLIER_MS = 10

export interface Stage {
  readonly world: World
  readonly random: Random
  /** The lease duration, which is the unit of time in all scripts. */
  readonly promiseMs: Millis
  /** Adds a rule to the network until the end of the round. */
  install(rule: Rule<unknown>): void
  /** Drops messages of these kinds on the given path. */
  lose(kinds: readonly string[], path: PathFilter): void
  /** Delivers messages of these kinds at once, and a second time after `lateMs`. */
  repeatLate(kinds: readonly string[], how: { from: WorldNode; lateMs: Millis }): void
  /** Also delivers other nodes' messages of these kinds to this node, after at most `lateMs`. */
  misdeliver(kinds: readonly string[], how: { to: WorldNode; lateMs: Millis }): void
  /** Drops only the parts of a node's packets that are about locks. */
  loseLink(path: PathFilter): void
  isolate(node: WorldNode): void
  /** Nobody starts the node again before the end of the round. */
  abandon(node: WorldNode): void
  /** Runs the action at the end of the round, before all nodes are started again. */
  atEnd(action: () => void): void
  node(name: NodeName): WorldNode
  /** Runs the action once, as soon as the condition holds, unless the round has ended by then. */
  when(holds: () => boolean, action: () => void): void
  after(delay: Millis, action: () => void): void
  /** After this time the function must return `undefined`; anything else is a violation. */
  expect(withinMs: Millis, missing: () => string | undefined): void
  /** Like `expect`, for the service: what is missing after this time counts as a slow recovery. */
  expectRecovery(withinMs: Millis, missing: () => string | undefined): void
  /** After this time these nodes alone must grant locks. */
  expectService(withinMs: Millis, nodes: readonly WorldNode[]): void
  /** The process dies, and starts again before another node can notice. */
  restart(node: WorldNode): void
  /** Returns the leader, by the view of most nodes. */
  leader(): WorldNode | undefined
  others(...but: (WorldNode | undefined)[]): readonly WorldNode[]
}

export interface PathFilter {
  readonly from?: WorldNode
  readonly to?: WorldNode
  /** From that moment on nothing is dropped any more. */
  readonly until?: () => boolean
}

export interface Rounds extends Omit<Schedule, 'run'> {
  /** The length of a round, in lease durations. */
  readonly lengthInLeases: number
  /**
   * True if all faults of a round get into the log of faults. The stage logs its rules for the network, and each node
   * that stops running. Otherwise a script without `mayLose` counts as a severe fault for each whole round.
   */
  readonly logsFaults?: boolean
  /** `leader`: the node that leads the cluster when the round begins. */
  readonly round: (stage: Stage, leader: WorldNode) => void
}

/** Returns a script that plays its round whenever the world is stable, and removes its faults afterwards. */
export function inRounds(rounds: Rounds): Schedule {
  const { lengthInLeases: _, logsFaults: __, round: ___, ...schedule } = rounds
  return { ...schedule, run: (world, random) => playRounds(world, random, rounds) }
}

function playRounds(
  world: World,
  random: Random,
  { lengthInLeases, logsFaults = false, round: play }: Rounds,
): () => void {
  const { simulation } = world
  const lengthMs = lengthInLeases * world.options.timing.promiseMs
  let cleanUps: (() => void)[] = []
  let round = 0
  let over = false

  const cleanUp = (): void => {
    round += 1
    for (const undo of cleanUps) undo()
    cleanUps = []
    for (const node of world.nodes) if (node.starts > 0) node.start()
    world.reconnectPeers()
  }
  const awaitStable = (): void => {
    if (over) return
    const started = world.nodes.filter((node) => node.starts > 0)
    const leader = leaderOf(world)
    if (leader === undefined || missingView(world, started) !== undefined) {
      simulation.after(POLL_MS * 10, awaitStable)
      return
    }
    const stage = createStage({ world, random, cleanUps, isOver: roundCheck() })
    world.counts.rounds += 1
    simulation.trace.add(simulation.now, 'script', 'round', undefined)
    if (!logsFaults && world.options.mayLose === undefined)
      cleanUps.push(world.faultLog.add({ kind: 'severe' }))
    play(stage, leader)
    simulation.after(lengthMs, () => {
      cleanUp()
      awaitStable()
    })
  }
  const roundCheck = (): (() => boolean) => {
    const own = round
    return () => over || round !== own
  }
  watchNodes(world, () => over)
  awaitStable()
  return () => {
    over = true
    cleanUp()
    for (const node of world.nodes) node.start()
  }
}

interface StageSetup {
  readonly world: World
  readonly random: Random
  readonly cleanUps: (() => void)[]
  readonly isOver: () => boolean
}

function createStage({ world, random, cleanUps, isOver }: StageSetup): Stage {
  const { simulation } = world
  const install = (rule: Rule<unknown>, until?: () => boolean): void => {
    const endEntry = world.faultLog.add({ kind: 'outage' })
    cleanUps.push(simulation.network.install(rule), endEntry)
    if (until !== undefined) poll(world, () => isOver() || until(), endEntry)
  }
  const after = (delay: Millis, action: () => void): void =>
    simulation.after(delay, () => {
      if (!isOver()) action()
    })
  const when = (holds: () => boolean, action: () => void): void => {
    if (holds()) action()
    else after(POLL_MS, () => when(holds, action))
  }
  const expectRecovery = expecting(after, (sentence) =>
    world.report({ kind: 'slow-recovery', checker: 'service-returns', sentence }),
  )
  return {
    world,
    random,
    expect: expecting(after, (sentence) => {
      throw new Violation('script', sentence)
    }),
    expectRecovery,
    expectService: (withinMs, nodes) => expectRecovery(withinMs, () => missingView(world, nodes)),
    promiseMs: world.options.timing.promiseMs,
    install,
    lose: (kinds, path) =>
      install(
        losing(path, (flight) => carries(flight, kinds)),
        path.until,
      ),
    repeatLate: (kinds, { from, lateMs }) =>
      install((flight) =>
        flight.from === from.name && carries(flight, kinds) ? { delaysMs: [1, lateMs] } : 'pass',
      ),
    misdeliver: (kinds, { to, lateMs }) =>
      install((flight) => {
        if (carries(flight, kinds)) {
          const late = random.below(Math.ceil(lateMs))
          replayDatagrams(world, flight as Flight<Carried>, { to: to.name, lateMs: late })
        }
        return 'pass'
      }),
    loseLink: (path) => install(losing(path, hasLink), path.until),
    isolate(node) {
      logAbsence(world, node, 'one-node', isOver)
      cleanUps.push(simulation.network.install(isolate(node.name)))
    },
    abandon({ name }) {
      world.abandoned.add(name)
      cleanUps.push(() => world.abandoned.delete(name))
    },
    atEnd: (action) => void cleanUps.push(action),
    node: (name) => simulation.node(name),
    when,
    after,
    restart(node) {
      node.crash()
      after(0.1, () => node.start())
    },
    leader: () => leaderOf(world),
    others: (...but) => world.nodes.filter((node) => node.starts > 0 && !but.includes(node)),
  }
}

/** Checks twice, because one check may coincide with a routine view change, such as one for new tokens. */
function expecting(after: Stage['after'], fail: (sentence: string) => void): Stage['expect'] {
  return (withinMs, missing) =>
    after(withinMs - EARLIER_MS, () => {
      if (missing() === undefined) return
      after(EARLIER_MS, () => {
        const what = missing()
        if (what !== undefined) fail(`${what}, after ${withinMs} ms`)
      })
    })
}

function losing(
  { from, to, until }: PathFilter,
  isLost: (flight: Flight<unknown>) => boolean,
): Rule<unknown> {
  return (flight) => {
    if (until?.() === true) return 'pass'
    if (from !== undefined && flight.from !== from.name) return 'pass'
    if (to !== undefined && flight.to !== to.name) return 'pass'
    return isLost(flight) ? 'drop' : 'pass'
  }
}

function carries({ packet }: Flight<unknown>, kinds: readonly string[]): boolean {
  const carried = packet as Carried
  if (carried.kind !== 'value') return false
  return carried.packet.datagrams.some((datagram) => isOneOf(datagram, kinds))
}

export function hasLink({ packet }: Flight<unknown>): boolean {
  const carried = packet as Carried
  return carried.kind === 'value' && carried.packet.link !== undefined
}

function isOneOf(datagram: unknown, kinds: readonly string[]): boolean {
  const { kind } = datagram as { readonly kind?: string }
  return kind !== undefined && kinds.includes(kind)
}

function leaderOf(world: World): WorldNode | undefined {
  const votes = new Map<NodeName, number>()
  for (const node of world.nodes) {
    const { machine, state } = node
    const leader =
      state === 'running' ? machine?.membership.status(node.localNow()).leader : undefined
    if (leader !== undefined) votes.set(leader, (votes.get(leader) ?? 0) + 1)
  }
  const [first] = [...votes].sort((a, b) => b[1] - a[1])
  return first === undefined ? undefined : world.simulation.node(first[0])
}

/** The epoch of the node's view; 0 before the first one. */
export function epochOf({ machine }: WorldNode): Epoch {
  return machine?.view?.epoch ?? 0
}

/** True when the view of the one node has the other as a member. */
export function hasMember({ machine }: WorldNode, { name }: WorldNode): boolean {
  return machine?.view?.members.some(({ node }) => node === name) === true
}

/** True when the one node may act in a view without the other. */
export function isActiveWithout(node: WorldNode, other: WorldNode): boolean {
  const { machine } = node
  return machine?.membership.mayTakeOver(node.localNow()) === true && !hasMember(node, other)
}

/** The longest-standing member in that node's view, which orders the changes of reservations. */
export function primaryOf(stage: Stage, node: WorldNode): WorldNode {
  const [oldest] =
    node.machine?.view?.members.toSorted((a, b) => a.joined - b.joined || a.id - b.id) ?? []
  return stage.node(oldest?.node ?? node.name)
}
