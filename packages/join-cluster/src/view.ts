import { hash } from 'node:crypto'
import type { View } from '@holdfast/membership'

/** A process in a view. */
export interface ClusterMember {
  readonly name: string
  /** The address at which the members reach it. */
  readonly address: string
  /** What it has published about itself; `undefined` if nothing. All members see the same in one view. */
  readonly data: unknown
}

/** A list of members on which all of them agree. */
export interface ClusterView {
  /**
   * Increases with each view, even after the loss of all members. Pass it as a fencing token to the systems
   * that you write to.
   */
  readonly era: number
  /** Sorted by name. Empty when this process is no member any more. */
  readonly members: readonly ClusterMember[]
  /**
   * True once every member has installed this view and all other processes have stopped acting. Only then
   * take over work.
   */
  readonly isActive: boolean
  /**
   * The name of the member that a key belongs to, among those that `isEligible` accepts (default: all). Only the keys
   * of a member that comes or goes change their owner.
   */
  ownerOf(key: string | number, isEligible?: (member: ClusterMember) => unknown): string | undefined
}

export function clusterView(view: View | undefined, isActive: boolean): ClusterView {
  const members = (view?.members ?? []).map(({ node, address, data }) => ({
    name: node,
    address,
    data: data === undefined ? undefined : JSON.parse(data),
  }))
  return {
    era: view === undefined ? 0 : view.founded + view.epoch,
    members,
    isActive,
    ownerOf(key, isEligible = () => true) {
      // Rendezvous hashing: the highest score wins.
      const scores = members
        .filter(isEligible)
        .map(({ name }) => ({ name, score: hash('sha256', `${name} ${key}`) }))
      return scores.sort((a, b) => (a.score < b.score ? 1 : -1))[0]?.name
    },
  }
}
