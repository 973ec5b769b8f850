import { closestMatch } from 'leven'

/** The known name that is most like a mistyped one. `undefined` when none is like it. */
export function nearestName(name: string, known: readonly string[]): string | undefined {
  // Nothing is like a name of twice its length, and the comparison would be slow.
  if (known.every((one) => name.length > 2 * one.length + 2)) return undefined
  const lowered = known.map((one) => one.toLowerCase())
  // A swap of two letters counts as two edits.
  const maxDistance = Math.max(name.length > 3 ? 2 : 1, Math.floor(name.length / 3))
  const match = closestMatch(name.toLowerCase(), lowered, { maxDistance })
  return match === undefined ? undefined : known[lowered.indexOf(match)]
}
