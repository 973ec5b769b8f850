import { type HeldUse, heldUsesByName, isConflict, readUses } from '../history/uses.ts'
import type { Checker, Violation } from './checker.ts'

/**
 * A client is notified of a lost lock before another client is granted it. A stalled process can only be
 * notified later, so this is a violation only if the client's polling timer ran twice after the next grant
 * without the notification.
 */
export const notifiedInTime: Checker = {
  name: 'told-in-time',
  check: (history) => [...heldUsesByName(readUses(history)).values()].flatMap(findLate),
}

function findLate(uses: readonly HeldUse[]): readonly Violation[] {
  return uses.flatMap((use, index) => {
    const [turn] = use.toldLost?.turns ?? []
    if (use.toldLost === undefined || turn === undefined) return []
    const next = uses.slice(index + 1).find((later) => isConflict(use, later))
    if (next === undefined || next.heldFrom >= turn) return []
    const lateMs = use.toldLost.at - next.heldFrom
    const what = `${use.client} was told that it had lost ${use.name} ${lateMs.toFixed(1)} ms after ${next.client} had it`
    return [{ at: use.toldLost.at, what }]
  })
}
