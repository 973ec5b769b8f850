/** Encodes a remastering decision as a note: a string that the cluster agrees on along with a view. */
import type { NodeId } from '@holdfast/primitives'
import type { ResourceKey } from '../model/resource-key.ts'

/** The change of a tree from one master to another. */
export interface Move {
  /** The key of its root. */
  readonly key: ResourceKey
  readonly from: NodeId
  readonly to: NodeId
}

/** The move as a note of an agreed view. */
export function noteOf({ key, from, to }: Move): string {
  return `move ${from} ${to} ${key}`
}

/** Reads a note. Returns nothing for notes of other kinds. */
export function moveIn(note: string): Move | undefined {
  const [, from, to, key] = /^move (\d{1,15}) (\d{1,15}) (.+)$/s.exec(note) ?? []
  if (from === undefined || to === undefined || key === undefined) return undefined
  return { key, from: Number(from), to: Number(to) }
}
