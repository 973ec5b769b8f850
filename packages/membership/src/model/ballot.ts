import type { Incarnation, NodeName } from '@holdfast/primitives'
import { byNode } from './view.ts'

/**
 * A Paxos ballot. Ballots are ordered by round, then node name, then incarnation. A node never uses a round
 * twice.
 */
export interface Ballot {
  readonly round: number
  readonly node: NodeName
  /**
   * An operator may start two processes under one name. With equal ballots both could count the same answers, and decide
   * different views. Old records lack it.
   */
  readonly incarnation?: Incarnation
}

/** Negative, zero or positive, as for `sort`. `undefined` is below every ballot. */
export function compareBallots(a: Ballot | undefined, b: Ballot | undefined): number {
  if (a === undefined || b === undefined) return Number(a !== undefined) - Number(b !== undefined)
  const [one, other] = [a.incarnation ?? '', b.incarnation ?? '']
  return a.round - b.round || byNode(a, b) || Number(one > other) - Number(one < other)
}
