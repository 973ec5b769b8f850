import { type View, voterNames } from './view.ts'

/**
 * True when the cluster of `own` must give way to the cluster of `other`. Two clusters of one name would
 * both grant every lock, so one of them gives way when they meet. The answer follows from the two views
 * alone, so all nodes of both clusters agree on it.
 */
export function givesWay(own: View, other: View): boolean {
  return isKin(own, other) && isOutranked(own, other)
}

/**
 * True when the two clusters have a node name in common. Then a node that one of them still counts in has
 * founded the other one. A cluster without a common name has no claim on the nodes of this one.
 */
export function isKin(a: View, b: View): boolean {
  const known = namesOf(b)
  return [...namesOf(a)].some((node) => known.has(node))
}

/** All names that the cluster remembers, those of departed nodes included. */
export function namesOf(view: View): ReadonlySet<string> {
  return new Set([...view.names.map(({ node }) => node), ...voterNames(view)])
}

/**
 * True when the cluster of `other` has known more nodes. A namesake is founded by some of the first
 * voters, and the older cluster has known these and more. So the lost first node of a grown cluster never
 * ends that cluster. Between equals the cluster id decides.
 */
export function isOutranked(own: View, other: View): boolean {
  if (isReplaced(own, other)) return true
  if (isReplaced(other, own)) return false
  if (own.lastId !== other.lastId) return own.lastId < other.lastId
  return own.clusterId > other.clusterId
}

/** True when the cluster of `by` was founded in place of the cluster of `view`. */
export function isReplaced(view: View, by: View): boolean {
  return by.replaces.includes(view.clusterId)
}
