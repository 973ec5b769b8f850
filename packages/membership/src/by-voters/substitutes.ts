/**
 * Automatic re-bootstrap after so many disks are permanently lost that no quorum can decide the next view. A
 * *substitute* is a process with a voter's name but another disk; the substitutes bootstrap a replacement
 * cluster.
 *
 * Invariant: all voters of the view must respond, and their surviving records must be too few for a quorum.
 * Otherwise silent voters could be merely partitioned, and keep deciding views of the old cluster. Leases
 * that the lost disks backed expire while the new first view waits for the old members. If an operator later
 * restores an old disk, its node meets the new cluster, which names the cluster that it replaces.
 *
 * The substitutes cannot know whether their view is the latest. If the votes have moved to nodes that they
 * cannot reach, there is a split brain until the clusters meet. So a node with a disk takes part only as an
 * initial voter (`canSubstitute`).
 */
import type { NodeName } from '@holdfast/primitives'
import { GHOSTS_MAX, REPLACED_MAX } from '../model/limits.ts'
import type { MembershipOptions } from '../model/options.ts'
import { type Electorate, isQuorum } from '../model/quorum.ts'
import { isVoterOf, type View, type ViewVoter } from '../model/view.ts'

/** What the responding nodes can do together: continue the cluster (`go on`), or bootstrap one (`found`). */
export type Capability = 'go on' | 'found'

/** A node that responded to a pre-vote or a `prepare`. */
export interface Responder {
  readonly node: NodeName
  readonly storageId: string
}

/** What `responders` can do together; `undefined` when they are too few for either. */
export function capabilityOf(
  view: View | undefined,
  initialVoters: Electorate['voters'],
  responders: readonly Responder[],
): Capability | undefined {
  if (view === undefined) {
    const names = responders.map(({ node }) => node)
    return isQuorum({ voters: initialVoters, unanimous: true }, names) ? 'found' : undefined
  }
  if (
    isQuorum(
      view,
      votersAmong(view, responders).map(({ node }) => node),
    )
  )
    return 'go on'
  const newest = new Map(responders.map(({ node, storageId }) => [node, storageId]))
  const areSubstitutes = view.voters.every((voter) =>
    isSubstitute(view, voter, newest.get(voter.node)),
  )
  return areSubstitutes ? 'found' : undefined
}

/** The nodes that answered with the disk that the view lists. */
export function votersAmong<T extends Responder>(
  view: View,
  responders: readonly T[],
): readonly T[] {
  return responders.filter(({ node, storageId }) => isVoterOf(view, node, storageId))
}

/**
 * True when a process has the voter's name, but not the disk that could decide a view of the old cluster. No disk
 * could, when each quorum needs a record that was only in memory.
 */
export function isSubstitute(view: View, voter: ViewVoter, storageId: string | undefined): boolean {
  if (storageId === undefined) return false
  const onDisks = view.voters.filter((one) => !isInMemory(one.storageId)).map(({ node }) => node)
  return storageId !== voter.storageId || isInMemory(storageId) || !isQuorum(view, onDisks)
}

/** The storage id prefix of an in-memory record, which dies with its process and cannot come back. */
const IN_MEMORY = 'memory-'

/** The storage id for a fresh record. A node without votes needs none. */
export function newStorageId({ self, inMemory, random }: MembershipOptions): string | undefined {
  const id = `${inMemory === true ? IN_MEMORY : ''}${random.hex16()}`
  return self.votes > 0 ? id : undefined
}

function isInMemory(storageId: string): boolean {
  return storageId.startsWith(IN_MEMORY)
}

/** How many views after the newest known one may have been decided and lost. */
const UNSEEN_VIEWS = 1000

export interface Successor {
  readonly clusterId: string
  readonly voters: readonly ViewVoter[]
  /** The wall clock, in the unit of the membership option `founded`. */
  readonly founded: number
}

/**
 * The first view of a cluster that replaces one that cannot continue. It has no members, because every
 * process of the old cluster must stop first; each node's next incarnation joins with only its disk. All old
 * members count as evicted (ghosts), so the new cluster takes nothing over while one of them may still act.
 */
export function successorOf(view: View, { clusterId, voters, founded }: Successor): View {
  const epoch = view.epoch + UNSEEN_VIEWS
  // Fencing tokens start at `founded + epoch`, which must exceed all tokens of the old cluster. It must not
  // run far ahead of the wall clock, or diskless nodes, which start from the wall clock, could soon bootstrap
  // a cluster with lower tokens.
  const era = Math.max(view.founded + view.epoch + 1, founded)
  const members = view.members.map(({ node, incarnation }) => ({ node, incarnation }))
  const { formerVoters: _, ...kept } = view
  return {
    ...kept,
    clusterId,
    epoch,
    founded: Math.max(0, era - epoch),
    lastActive: 0,
    members: [],
    voters,
    // All ghosts have the same wait, so ghosts beyond the limit may be left out.
    ghosts: [...members, ...view.ghosts].slice(0, GHOSTS_MAX / 2),
    notes: [],
    replaces: [view.clusterId, ...view.replaces].slice(0, REPLACED_MAX),
    reason: 'founded anew',
  }
}
