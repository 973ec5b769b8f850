/**
 * The era of a view is `founded + epoch`. It is the high part of each fencing token, so it must rise whatever the disks
 * forget. A new cluster takes the time of day, in units of `ERA_MS`, as its `founded`. That is above all earlier eras,
 * because a cluster makes fewer than eight views a second.
 */
import type { Epoch } from '@holdfast/primitives'
import { FOUNDED_MAX } from '../model/limits.ts'
import type { View } from '../model/view.ts'
import type { State } from './state.ts'

export const ERA_MS = 125

/** The time of day as an era; 0 when the options do not tell it. */
export function eraNow({ options: { founded }, now, life }: State): number {
  if (founded === undefined) return 0
  return Math.min(FOUNDED_MAX, founded + Math.floor((now - life.startedAt) / ERA_MS))
}

/**
 * The `founded` of the next view. It leaps when stores may have seen higher tokens than this cluster knows of:
 *
 * - A node of a younger namesake joins.
 * - No member stays. All nodes were down, so all disks may be from a backup.
 */
export function foundedAfter(state: State, { founded, epoch }: View, staying: number): number {
  const ofNamesakes = [...state.pending.joins.values()].map(({ formerEra }) => formerEra)
  const seen = Math.max(staying === 0 ? eraNow(state) : 0, ...ofNamesakes)
  return Math.min(FOUNDED_MAX, Math.max(founded, seen - epoch))
}

/** A successor of `base` for a store that may have lost later views: its era leaps to the wall clock. */
export function leapAfter(state: State, base: View, epoch: Epoch, isActive: boolean): View {
  return {
    ...base,
    epoch,
    founded: Math.max(base.founded, eraNow(state) - epoch),
    lastActive: isActive ? base.epoch : base.lastActive,
    ghosts: isActive ? [] : base.ghosts,
    notes: isActive ? [] : base.notes,
  }
}
