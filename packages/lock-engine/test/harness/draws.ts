/** Draws well-formed messages from a table of their fields. */
import type { Random } from '@holdfast/primitives/internal'

export type Draw = (random: Random) => unknown
export type Fields = Readonly<Record<string, Draw>>

export const drawFlag: Draw = (random) => random.chance(1, 2)

export function drawList(draw: Draw): Draw {
  return (random) => Array.from({ length: random.below(4) }, () => draw(random))
}

/** Leaves out a field that draws `undefined`. */
export function drawRecord(fields: Fields): Draw {
  return (random) => {
    const drawn = Object.entries(fields).map(([field, draw]) => [field, draw(random)])
    return Object.fromEntries(drawn.filter(([, value]) => value !== undefined))
  }
}

export function drawMessage(random: Random, kinds: Readonly<Record<string, Fields>>): unknown {
  const kind = random.pick(Object.keys(kinds))
  return drawRecord({ kind: () => kind, ...kinds[kind] })(random)
}
