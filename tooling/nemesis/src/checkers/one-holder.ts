import { type HeldUse, heldUsesByName, isConflict, readUses } from '../history/uses.ts'
import type { Checker, Violation } from './checker.ts'

/**
 * Mutual exclusion: two clients never believe at the same time that they hold conflicting locks. A lost lock
 * never comes back, so a lock reported held at two instants counts as held throughout the interval.
 */
export const oneHolder: Checker = {
  name: 'one-holder',
  check: (history) => [...heldUsesByName(readUses(history)).values()].flatMap(findOverlaps),
}

function findOverlaps(uses: readonly HeldUse[]): readonly Violation[] {
  const violations: Violation[] = []
  let open: readonly HeldUse[] = []
  for (const use of uses) {
    open = open.filter(({ heldUntil }) => heldUntil >= use.heldFrom)
    const other = open.find((candidate) => isConflict(candidate, use))
    if (other !== undefined) violations.push(describe(other, use))
    open = [...open, use]
  }
  return violations
}

function describe(first: HeldUse, second: HeldUse): Violation {
  const overlapMs = Math.min(first.heldUntil, second.heldUntil) - second.heldFrom
  const { name, client, mode } = second
  return {
    at: second.heldFrom,
    what: `${client} held ${name} in ${mode} while ${first.client} held it in ${first.mode}, for ${overlapMs.toFixed(1)} ms`,
  }
}
