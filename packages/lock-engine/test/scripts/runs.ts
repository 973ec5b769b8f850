/**
 * The ways in which each scenario is played. Its sessions live on nodes 1, 2 and 3 in turn; node 4 has none. The master
 * of a name is its first user. In some runs that is an anchor: a lock in NL on the node that is to be the master. The
 * anchor goes as soon as the scenario has a lock of its own on the name.
 */
import type { NodeId } from '@holdfast/primitives'

export interface Run {
  readonly name: string
  /** Without those that die with a session of the scenario. */
  readonly nodes: number
  /** Where the sessions of the scenario live, in turn. */
  readonly homes: readonly NodeId[]
  readonly directory: NodeId
  readonly anchor?: NodeId
  /** Which node dies in the middle of the scenario. */
  readonly dies?: NodeId
  /** Which node is on its way out of the cluster from then on, and hands over what it masters. */
  readonly leaves?: NodeId
  /** How long everybody waits after each command, as on a machine that is busy. */
  readonly pauseMs?: number
}

const homes = [1, 2, 3]

const quiet: readonly Run[] = [
  { name: 'on one node', nodes: 1, homes: [1], directory: 1 },
  { name: 'mastered by the first session', nodes: 4, homes, directory: 1 },
  { name: 'mastered elsewhere', nodes: 4, homes, directory: 4, anchor: 4 },
  { name: 'indexed elsewhere', nodes: 4, homes, directory: 4 },
  { name: 'slowly', nodes: 4, homes, directory: 4, pauseMs: 3_000 },
]

const withRecovery: readonly Run[] = [
  { name: 'on one node, a bystander dies', nodes: 2, homes: [1], directory: 1, dies: 2 },
  {
    name: 'mastered by the first session, a bystander dies',
    nodes: 4,
    homes,
    directory: 1,
    dies: 4,
  },
  { name: 'the master dies', nodes: 4, homes, directory: 4, anchor: 4, dies: 4 },
  { name: 'the master leaves', nodes: 4, homes, directory: 4, anchor: 4, leaves: 4 },
  { name: 'the directory dies', nodes: 4, homes, directory: 4, dies: 4 },
]

export const runs: readonly Run[] = [...quiet, ...withRecovery]
