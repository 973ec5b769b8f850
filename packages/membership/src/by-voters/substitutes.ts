import type { NodeName } from '@holdfast/primitives'
import { GHOSTS_MAX, REPLACED_MAX } from '../model/limits.ts'
import type { MembershipOptions } from '../model/options.ts'
import { type Electorate, isQuorum } from '../model/quorum.ts'
import { isVoterOf, type View, type ViewVoter } from '../model/view.ts'

/**
 * What the nodes that answered can do together: go on with the cluster, or found one in its place.
 *
 * When too many disks of a cluster are lost, no quorum can decide its next view. If none of the lost disks
 * can come back, the substitutes found another cluster in its place. A substitute is a process that has the name of a
 * voter, with another disk.
 *
 * All voters of the view must answer, and the records that they still have must be too few for a quorum. So no
 * node can decide the next view of the old cluster any more. A lease that the lost disks backed ends while the first
 * view of the substitutes waits for its ghosts. If an operator brings an old disk back later, its node meets the new
 * cluster, which names the cluster that it replaces.
 *
 * The substitutes cannot know whether their view is the newest one. The votes may have passed to nodes that they do not
 * reach, and then two clusters serve until they meet. So a node with a disk takes part only as a first voter
 * (`canSubstitute`).
 */
export type Power = 'go on' | 'found'

/** An answer to a question about the next view. */
export interface Voice {
  readonly node: NodeName
  readonly storageId: string
}

/** What the nodes behind `voices` can do together; `undefined` when they are too few for either. */
export function powerOf(
  view: View | undefined,
  firstVoters: Electorate['voters'],
  voices: readonly Voice[],
): Power | undefined {
  if (view === undefined) {
    const names = voices.map(({ node }) => node)
    return isQuorum({ voters: firstVoters, unanimous: true }, names) ? 'found' : undefined
  }
  if (
    isQuorum(
      view,
      votersAmong(view, voices).map(({ node }) => node),
    )
  )
    return 'go on'
  const newest = new Map(voices.map(({ node, storageId }) => [node, storageId]))
  const areSubstitutes = view.voters.every((voter) =>
    isSubstitute(view, voter, newest.get(voter.node)),
  )
  return areSubstitutes ? 'found' : undefined
}

/** The nodes that answered with the disk that the view lists. */
export function votersAmong<T extends Voice>(view: View, voices: readonly T[]): readonly T[] {
  return voices.filter(({ node, storageId }) => isVoterOf(view, node, storageId))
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

/**
 * The prefix of the identity of a record that is only in memory. It dies with its process and cannot come
 * back.
 */
const IN_MEMORY = 'memory-'

/** The identity of a record that begins anew. A node without votes needs none. */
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
  /** The time of day, in the unit of `founded` of the membership options. */
  readonly founded: number
}

/**
 * The first view of a cluster that replaces one that cannot go on. The view has no members, because every
 * process of the old cluster must end first. The next start of each node joins with nothing but its disk.
 * All old members are ghosts, so the new cluster takes nothing over while one of them may still act.
 */
export function successorOf(view: View, { clusterId, voters, founded }: Successor): View {
  const epoch = view.epoch + UNSEEN_VIEWS
  // Fencing tokens begin at `founded + epoch`, which must be above all tokens of the old cluster. It must
  // not run far ahead of the time of day. Otherwise nodes without any disk, which begin at the time of day,
  // could soon found a cluster with lower tokens.
  const era = Math.max(view.founded + view.epoch + 1, founded)
  const members = view.members.map(({ node, incarnation }) => ({ node, incarnation }))
  return {
    ...view,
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
