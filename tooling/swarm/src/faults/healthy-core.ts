/**
 * Liveness under partial failure: the core is the set of healthy nodes that must grant locks while the rest
 * is broken.
 */
import type { NodeName } from '@holdfast/primitives'
import { cutBetween } from '@holdfast/simulator'
import type { FaultName } from '../base/fault-names.ts'
import type { WorldNode } from '../base/world-node.ts'
import type { World } from '../world/world.ts'
import { holdsQuorum, isLeaving, knownViews } from './lose-disk.ts'
import { hangDisk } from './process-faults.ts'

export interface Core {
  readonly nodes: readonly WorldNode[]
  /** A node outside of the core that is connected and runs, but whose disk hangs. */
  readonly withHungDisk?: WorldNode | undefined
  readonly isAll: boolean
}

/**
 * Removes nodes at random, as long as the others have a quorum. They need it among the initial voters and in
 * every view that may be in effect, because the cluster chooses new voters when nodes leave. When lost disks,
 * late voters or admin commands may have changed the voters otherwise, the core is all nodes. A spare node
 * that never ran is not needed.
 */
export function chooseCore(world: World): Core {
  const { options } = world
  const nodes = world.nodes.filter(({ starts }) => starts > 0)
  const all: Core = { nodes, isAll: true }
  const random = world.simulation.random('core')
  if (options.store !== undefined) {
    // With a store, any node may be the last one.
    const last = random.pick(nodes)
    const few = nodes.filter((node) => node === last || random.chance(2, 3))
    return { nodes: few, isAll: few.length === nodes.length }
  }
  if (mayChangeElectorate(world)) return all
  const first = { voters: options.genesis, tieBreaker: options.tieBreaker }
  const electorates = [first, ...knownViews(world)]
  const left = new Set(nodes.map(({ name }) => name))
  for (const { name } of nodes) {
    if (!random.chance(1, 2)) continue
    left.delete(name)
    if (!electorates.every((voting) => holdsQuorum(voting, left))) left.add(name)
  }
  const core = nodes.filter(({ name }) => left.has(name))
  const rest = nodes.filter((node) => !core.includes(node))
  const withHungDisk = rest.length > 0 && random.chance(1, 2) ? random.pick(rest) : undefined
  return { nodes: core, withHungDisk, isAll: core.length === nodes.length }
}

/** After these faults the quorum may need other nodes a moment later. */
const changing: readonly FaultName[] = [
  'lost-disk',
  'replace',
  'remove',
  'change-voters',
  'change-tie-breaker',
]

function mayChangeElectorate(world: World): boolean {
  const { options, counts, nodes } = world
  const genesis = new Set(options.genesis.map(({ node }) => node))
  const ran = new Set(nodes.filter(({ starts }) => starts > 0).map(({ name }) => name))
  const hasLateVoter = options.nodes.some(
    ({ name, votes }) => votes > 0 && ran.has(name) && !genesis.has(name),
  )
  const hasChanged = changing.some((name) => (counts.faults[name] ?? 0) > 0)
  // A node that leaves takes its vote with it, and gets it back some time after its return. The next view may have other voters.
  const { members = [], voters = [] } = world.newestView() ?? {}
  const isLeft = members.some(({ leaving }) => leaving) || nodes.some(isLeaving)
  const isBack = members.some(
    ({ node }) => genesis.has(node) && !voters.some((one) => one.node === node),
  )
  return hasLateVoter || hasChanged || isLeft || isBack || options.schedule !== undefined
}

/**
 * Starts and connects the core, and leaves the other nodes dead or partitioned. Returns a function that
 * repairs them.
 */
export function breakTheRest(world: World, core: Core): () => void {
  const random = world.simulation.random('the rest')
  const rest = world.nodes.filter((node) => !core.nodes.includes(node))
  const { withHungDisk } = core
  const lost = rest.filter((node) => node !== withHungDisk)
  const connected = [...core.nodes, ...(withHungDisk === undefined ? [] : [withHungDisk])]
  const connect = world.simulation.network.install(cutBetween(namesOf(connected), namesOf(lost)))
  const repairDisk = withHungDisk === undefined ? undefined : hangDisk(world, withHungDisk)
  const reconnectStore = world.store.cut(namesOf(lost))
  for (const node of rest) world.abandoned.add(node.name)
  for (const node of lost) if (random.chance(1, 2)) node.crash()
  for (const node of core.nodes) node.start()
  world.reconnectPeers()
  return () => {
    world.abandoned.clear()
    repairDisk?.()
    connect()
    reconnectStore()
  }
}

function namesOf(nodes: readonly WorldNode[]): readonly NodeName[] {
  return nodes.map(({ name }) => name)
}
