import { assertObject } from '../check-options.ts'

/** The options of a call that waits. */
export const waitOptions: readonly string[] = ['signal', 'timeoutMs']

/**
 * Throws `TypeError` for any other option. Options of `acquire`, such as `mode`, `owner` or `range`, would let
 * callers in whom the recipe must keep out.
 */
export function assertKnown(
  options: object,
  whose: string,
  known: readonly string[] = waitOptions,
): void {
  assertObject(options, whose, known.join(', '))
  const given = options as Readonly<Record<string, unknown>>
  for (const option in given) {
    if (known.includes(option) || given[option] === undefined) continue
    throw new TypeError(`${whose} has no option \`${option}\`; it takes ${known.join(', ')}`)
  }
}
