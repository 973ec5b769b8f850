/**
 * The names that are no types: commands, flags, settings, variables, routes, metrics and fields of `--json`.
 * A record has a line for each group: `flags of holdfast run: --mode --space`.
 */
export type Names = Record<string, readonly string[]>

/** A group with this prefix has what users must supply. It may shrink, and must not grow. */
export const NEEDED = 'needed by '

export function writeNames(names: Names): string {
  return Object.entries(names)
    .map(([group, words]) => `${[`${group}:`, ...new Set(words.toSorted())].join(' ')}\n`)
    .join('')
}

function readNames(text: string): Names {
  const lines = text.split(/\r?\n/).flatMap((line) => {
    const [, group, words = ''] = /^([^:]+):(.*)$/.exec(line) ?? []
    return group === undefined ? [] : [[group, words.split(' ').filter(Boolean)]]
  })
  return Object.fromEntries(lines)
}

/** One sentence for each break. Takes two records. */
export function findNameBreaks(released: string, today: string): readonly string[] {
  const now = readNames(today)
  return Object.entries(readNames(released)).flatMap(([group, was]) => {
    const is = now[group] ?? []
    return group.startsWith(NEEDED)
      ? is.filter((word) => !was.includes(word)).map((word) => `${word} is now ${group}`)
      : was.filter((word) => !is.includes(word)).map((word) => `${word} is gone from the ${group}`)
  })
}
