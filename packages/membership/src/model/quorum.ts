import type { NodeName } from '@holdfast/primitives'

/** The voters of a view, their votes, and the tie breaker. */
export interface Electorate {
  readonly voters: readonly { readonly node: NodeName; readonly votes: number }[]
  /** The voter that wins an even split. A tie breaker without a vote has no effect. */
  readonly tieBreaker?: NodeName
  /** True for the first view, which needs every vote. */
  readonly unanimous?: true
}

/** The votes of one node; 0 when it is no voter. */
export function votesOf(electorate: Electorate, node: NodeName): number {
  return electorate.voters.find((voter) => voter.node === node)?.votes ?? 0
}

export function votesTotal(electorate: Electorate): number {
  return electorate.voters.reduce((sum, voter) => sum + voter.votes, 0)
}

/**
 * True when `names` have a quorum. Promises, acceptances and leases all use this one test.
 *
 * Any two quorums of one electorate share a voter. Two majorities always do. An exact half is a quorum only
 * with the tie breaker, which cannot be in both halves. Each voter counts once, however often it answered.
 */
export function isQuorum(electorate: Electorate, names: Iterable<NodeName>): boolean {
  const total = votesTotal(electorate)
  const present = [...new Set(names)]
  const votes = present.reduce((sum, name) => sum + votesOf(electorate, name), 0)
  if (total === 0) return false
  if (electorate.unanimous) return votes >= total
  if (2 * votes === total) return winsTie(electorate, present)
  return 2 * votes > total
}

function winsTie(electorate: Electorate, present: readonly NodeName[]): boolean {
  const { tieBreaker } = electorate
  if (tieBreaker === undefined || votesOf(electorate, tieBreaker) === 0) return false
  return present.includes(tieBreaker)
}
