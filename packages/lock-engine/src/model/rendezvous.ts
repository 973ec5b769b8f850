/** Chooses the directory node of each name, from the view alone. */
import { fnv1a, type NodeId } from '@holdfast/primitives'
import { hashOfRoot, type Root } from './resource-key.ts'
import type { EngineMember, EngineView } from './view.ts'

/** A node that may have a share of the directory. Its weight says how large that share is. */
export interface Candidate {
  readonly id: NodeId
  /** 1 to 10. */
  readonly weight: number
}

/** The members that may be masters. If all members are leaving, they all keep serving. */
export function possibleMasters(view: Pick<EngineView, 'members'>): readonly EngineMember[] {
  const eligible = view.members.filter((member) => member.eligible)
  return eligible.length > 0 ? eligible : view.members
}

/** The nodes that can get names and resources. Nodes without weight get none, unless all are without. */
export function candidatesOf(view: Pick<EngineView, 'members'>): readonly Candidate[] {
  const masters = possibleMasters(view)
  const weighted = masters.filter(({ weight }) => weight > 0)
  if (weighted.length === 0) return masters.map(({ id }) => ({ id, weight: 1 }))
  return weighted.map(({ id, weight }) => ({ id, weight }))
}

/**
 * The directory node of a resource, by rendezvous hashing (Thaler and Ravishankar 1998). Each candidate gets
 * one hash score per unit of weight, and the highest wins. So names are shared in proportion to
 * weight, and when a candidate joins or leaves only its own names move. Integer arithmetic ensures that every
 * node computes the same result.
 */
export function directoryNode(root: Root, candidates: readonly Candidate[]): NodeId {
  const hash = typeof root === 'string' ? fnv1a(root) : hashOfRoot(root)
  let best = candidates[0]?.id ?? 0
  let highest = -1
  for (const { id, weight } of candidates) {
    for (let number = 0; number < weight; number += 1) {
      const score = mix(hash, id + number * saltStep)
      if (score > highest || (score === highest && id > best)) {
        best = id
        highest = score
      }
    }
  }
  return best
}

/** More than the number of nodes, so that no two candidates share a salt. */
const saltStep = 2 ** 20

/** Two rounds of a 32-bit finalizer, so that neighbouring numbers give unrelated scores. */
function mix(hash: number, salt: number): number {
  let x = hash ^ Math.imul(salt, 0x9e3779b1)
  x = Math.imul(x ^ (x >>> 16), 0x85ebca6b)
  x = Math.imul(x ^ (x >>> 13), 0xc2b2ae35)
  return (x ^ (x >>> 16)) >>> 0
}
