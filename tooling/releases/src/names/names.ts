/**
 * The public names other than types: commands, flags, settings, variables, HTTP routes, metrics and `--json`
 * fields. A snapshot has one line per group: `words of holdfast run: --mode= --space=`.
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

/** Compares two snapshots. Returns one message per breaking change. */
export function findNameBreaks(released: string, today: string): readonly string[] {
  const now = readNames(today)
  return Object.entries(readNames(released)).flatMap(([group, was]) => {
    const is = now[group] ?? []
    return group.startsWith(NEEDED)
      ? is.filter((word) => !was.includes(word)).map((word) => `${word} is now ${group}`)
      : was.filter((word) => !is.includes(word)).map((word) => `${word} is gone from the ${group}`)
  })
}
