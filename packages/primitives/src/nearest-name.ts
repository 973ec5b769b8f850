import { closestMatch } from 'leven'

/** The known name that is most like a mistyped one. `undefined` when none is like it. */
export function nearestName(name: string, known: readonly string[]): string | undefined {
  const lowered = known.map((one) => one.toLowerCase())
  // A swap of two letters counts as two edits.
  const maxDistance = Math.max(name.length > 3 ? 2 : 1, Math.floor(name.length / 3))
  const match = closestMatch(name.toLowerCase(), lowered, { maxDistance })
  return match === undefined ? undefined : known[lowered.indexOf(match)]
}
