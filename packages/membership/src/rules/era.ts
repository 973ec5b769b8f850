/**
 * The era of a view is `founded + epoch`, the high part of every fencing token.
 *
 * Invariant: the era increases even when disks are lost or restored. If a cluster restored from a backup just
 * continued from its old epoch, it would reissue tokens that databases have already seen. So a new or fully
 * restarted cluster takes its era from the wall clock, in units of `ERA_MS`. That exceeds all earlier eras,
 * because a cluster decides fewer than eight views per second.
 */
import type { Epoch } from '@holdfast/primitives'
import { FOUNDED_MAX } from '../model/limits.ts'
import type { View } from '../model/view.ts'
import type { State } from './state.ts'

export const ERA_MS = 125

/** The wall clock as an era; 0 when the options do not supply it. */
export function eraNow({ options: { founded }, now, life }: State): number {
  if (founded === undefined) return 0
  return Math.min(FOUNDED_MAX, founded + Math.floor((now - life.startedAt) / ERA_MS))
}

/**
 * The `founded` of the next view. It jumps when databases may have seen higher fencing tokens than this
 * cluster knows of:
 *
 * - A node joins from a younger cluster with the same name.
 * - No member stays. All nodes were down, so all disks may be from a backup.
 */
export function foundedAfter(state: State, { founded, epoch }: View, staying: number): number {
  const formerEras = [...state.pending.joins.values()].map(({ formerEra }) => formerEra)
  const seen = Math.max(staying === 0 ? eraNow(state) : 0, ...formerEras)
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
