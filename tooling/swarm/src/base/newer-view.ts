import type { View } from '@holdfast/membership'

/** A takeover on a store may reuse the epochs of lost views. Only the era orders two timelines or clusters. */
export function isNewer(view: View, other: View): boolean {
  const isOneHistory =
    view.clusterId === other.clusterId && view.store?.timeline === other.store?.timeline
  if (view.store === undefined || isOneHistory) return view.epoch > other.epoch
  return view.founded + view.epoch > other.founded + other.epoch
}
