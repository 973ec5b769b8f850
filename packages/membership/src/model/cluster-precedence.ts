import { type View, voterNames } from './view.ts'

/**
 * True when the cluster of `own` must yield to that of `other`. Two clusters with the same name would both
 * grant every lock, so one yields when they meet. The result depends only on the two views, so all nodes of
 * both clusters agree on it.
 */
export function yieldsTo(own: View, other: View): boolean {
  return sharesNodeName(own, other) && isOutranked(own, other)
}

/**
 * True when the two clusters have a node name in common: a node that one still lists has bootstrapped the
 * other. A cluster without a common name has no claim on this one's nodes.
 */
export function sharesNodeName(a: View, b: View): boolean {
  const known = namesOf(b)
  return [...namesOf(a)].some((node) => known.has(node))
}

/** All names that the cluster remembers, those of departed nodes included. */
export function namesOf(view: View): ReadonlySet<string> {
  return new Set([...view.names.map(({ node }) => node), ...voterNames(view)])
}

/**
 * True when the cluster of `other` replaced this one, or else has known more nodes. A duplicate cluster is
 * bootstrapped by some of the initial voters, and the older cluster has known these and more. So a first node
 * that lost its disk never displaces a grown cluster. The cluster id breaks ties.
 */
export function isOutranked(own: View, other: View): boolean {
  if (isReplaced(own, other)) return true
  if (isReplaced(other, own)) return false
  if (own.lastId !== other.lastId) return own.lastId < other.lastId
  return own.clusterId > other.clusterId
}

/** True when the cluster of `by` was bootstrapped to replace the cluster of `view`. */
export function isReplaced(view: View, by: View): boolean {
  return by.replaces.includes(view.clusterId)
}
