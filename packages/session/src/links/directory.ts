/**
 * Tells which member masters a name that nobody has used yet: its directory node. That is only a hint, because any node
 * forwards a request to the true master. So a stale directory costs a hop, and never a lock.
 */
import { directoryNode } from '@holdfast/lock-engine/internal'
import type { NodeName } from '@holdfast/primitives'
import type { Event } from '../contract/session-types.ts'
import type { LinkTarget, NodeStatus, ResourceName } from '../model/messages.ts'

/** A member, to which the session may open a link. */
export interface Member extends LinkTarget {
  readonly node: NodeName
}

export class Directory {
  readonly status: NodeStatus
  /** The member that has given this directory. */
  readonly home: Member
  readonly #targets: readonly LinkTarget[]
  readonly #byId: ReadonlyMap<number, Member>

  /** `undefined` if the node offers no links, as when it is short of capacity, or has a quota for this user. */
  static of({ status, linkTargets = [] }: Event<'report'>): Directory | undefined {
    const names = new Map(status?.members.map(({ id, node }) => [id, node]))
    const members = linkTargets.map((one) => ({ ...one, node: names.get(one.id) ?? '' }))
    const home = members.find(({ node }) => node === status?.node)
    return status && home && new Directory(status, home, members)
  }

  private constructor(status: NodeStatus, home: Member, members: readonly Member[]) {
    this.status = status
    this.home = home
    this.#targets = members
    this.#byId = new Map(members.map((one) => [one.id, one]))
  }

  memberFor(resource: ResourceName): Member | undefined {
    return this.#byId.get(directoryNode(resource, this.#targets))
  }
}
