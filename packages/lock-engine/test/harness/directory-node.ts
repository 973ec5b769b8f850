/** Names that hash to a chosen directory node, and notes that move them. */
import type { NodeId } from '@holdfast/primitives'
import { directoryNode } from '../../src/model/rendezvous.ts'
import { keyOf } from '../../src/model/resource-key.ts'
import { noteOf } from '../../src/remastering/move.ts'

/** The members of a view, and the member that must be the directory node. */
export type Indexing = readonly [members: readonly NodeId[], node: NodeId]

/** The names of a lockspace that are indexed like that in each view, from `name-<first>` on. */
export function* namesIndexed(
  space: string,
  views: readonly Indexing[],
  first = 1,
): Generator<string, never> {
  for (let number = first; number < 100_000; number += 1) {
    const name = `name-${number}`
    const key = keyOf({ space, name })
    const isMet = ([members, node]: Indexing): boolean => {
      const candidates = members.map((id) => ({ id, weight: 1 }))
      return directoryNode(key, candidates) === node
    }
    if (views.every(isMet)) yield name
  }
  throw new Error('no name is indexed like that')
}

/** A name that the given node indexes among nodes 1 to `nodes`, and `later` when the last has gone. */
export function nameIndexedBy(node: NodeId, nodes: number, later?: NodeId): string {
  const views: Indexing[] = [[nodesUpTo(nodes), node]]
  if (later !== undefined) views.push([nodesUpTo(nodes - 1), later])
  return namesIndexed('test', views).next().value
}

/** The note that moves the tree of a name from one master to another. */
export function moveNote(name: string, from: NodeId, to: NodeId): string {
  return noteOf({ key: keyOf({ space: 'test', name }), from, to })
}

export function nodesUpTo(last: NodeId): readonly NodeId[] {
  return Array.from({ length: last }, (_, index) => index + 1)
}
