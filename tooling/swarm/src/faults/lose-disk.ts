import type { View } from '@holdfast/membership'
import type { Epoch, NodeName } from '@holdfast/primitives'
import type { WorldNode } from '../base/world-node.ts'
import type { World } from '../world/world.ts'

type Voters = Pick<View, 'voters' | 'tieBreaker'>

interface RecordShape {
  readonly storageId?: string
  readonly view?: View
  readonly accepted?: { readonly view?: View }
  readonly reservations?: { readonly header: { readonly cluster: string; readonly epoch: Epoch } }
}

/**
 * Whether the node may lose its disk. When a quorum loses its disks, the cluster is lost for good, and no test
 * can expect it to survive. So in each view that may count, the other nodes must still have a quorum with their
 * disks. While voters are being removed, nobody knows the next voters yet.
 */
export function mayLoseDisk(world: World, victim: WorldNode): boolean {
  if (world.votersShrinkUntil > world.simulation.now) return false
  const views = [...knownViews(world)].flatMap((view) => [view, withoutLeavers(world, view)])
  // A tie breaker without a vote may get one at any moment, and each quorum may need it then.
  const isDue = ({ tieBreaker, voters }: View): boolean =>
    tieBreaker === victim.name && voters.every(({ node }) => node !== tieBreaker)
  if (views.some(isDue)) return false
  const electorates = views.flatMap((view) => [view, ...votersWithLog(world, view, victim)])
  return views.length > 0 && electorates.every((one) => hasQuorumWithout(world, one, victim))
}

/** Former voters have the reservations until another disk than the victim's has a log from after their time (X4). */
function votersWithLog({ nodes }: World, view: View, victim: WorldNode): readonly Voters[] {
  const epochs = nodes.map((node) => {
    const header = (node.disk.record as RecordShape | undefined)?.reservations?.header
    return node !== victim && header?.cluster === view.clusterId ? header.epoch : 0
  })
  return (view.formerVoters ?? []).filter(({ epoch }) => epoch >= Math.max(...epochs))
}

/** True from the request to leave, which a view reflects only later. */
export function isLeaving(node: WorldNode): boolean {
  return node.machine?.status(node.localNow()).state === 'leaving'
}

/**
 * The leader may already have the other voters' answers, and be about to drop the votes of the leaving nodes.
 */
function withoutLeavers({ nodes }: World, view: View): View {
  const leavers = nodes.filter(isLeaving)
  const voters = view.voters.filter(({ node }) => leavers.every(({ name }) => name !== node))
  return { ...view, voters }
}

/**
 * True when the initial voters that have no view could bootstrap a second cluster once the others are
 * unreachable. `assumptions.md` rules that out.
 */
export function couldBootstrapAgain({ nodes, options }: World, victim: WorldNode): boolean {
  const isBlank = (node: WorldNode): boolean =>
    node === victim || (node.disk.record as RecordShape | undefined)?.view === undefined
  const initialVoters = { voters: options.genesis, tieBreaker: options.tieBreaker }
  return holdsQuorum(initialVoters, new Set(nodes.filter(isBlank).map(({ name }) => name)))
}

/** Returns all views that are decided or may be: every view that a disk or a process knows. */
export function* knownViews(world: World): Generator<View> {
  for (const node of world.nodes) {
    const records = [node.disk.record, world.lastWrites.get(node.name)] as (
      | RecordShape
      | undefined
    )[]
    for (const record of records) {
      if (record?.view !== undefined) yield record.view
      if (record?.accepted?.view !== undefined) yield record.accepted.view
    }
    const installed = node.machine?.view
    if (installed !== undefined) yield installed
  }
}

function hasQuorumWithout(world: World, view: Voters, victim: WorldNode): boolean {
  const sound = new Set<string>()
  for (const node of world.nodes) {
    const record = node.disk.record as RecordShape | undefined
    const voter = view.voters.find(({ node: name }) => name === node.name)
    if (node !== victim && voter !== undefined && record?.storageId === voter.storageId) {
      sound.add(node.name)
    }
  }
  return holdsQuorum(view, sound)
}

interface Electorate {
  readonly voters: readonly { readonly node: NodeName; readonly votes: number }[]
  readonly tieBreaker?: NodeName | undefined
}

/** Whether the nodes have more than half of the votes, or half of them with the tie breaker. */
export function holdsQuorum(view: Electorate, names: ReadonlySet<NodeName>): boolean {
  let total = 0
  let present = 0
  for (const { node, votes } of view.voters) {
    total += votes
    if (names.has(node)) present += votes
  }
  if (2 * present !== total) return 2 * present > total
  return view.tieBreaker !== undefined && names.has(view.tieBreaker)
}
