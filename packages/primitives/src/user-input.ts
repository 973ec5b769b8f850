/**
 * Parses values as users type them into flags, variables, files and scripts. Letter case and surrounding
 * whitespace and quotes are ignored. Each parser returns `undefined` for invalid input.
 */
import type { Millis } from './instant.ts'

/**
 * Strips surrounding whitespace, and the quotes that `docker --env-file` and Windows `set` leave on a value.
 */
export function readPlain(text: string): string {
  return text
    .trim()
    .replace(/^(["'])(.*)\1$/s, '$2')
    .trim()
}

/** Parses a keyword, such as `INFO`, and returns it in lower case. */
export function readWord(text: string): string {
  return readPlain(text).toLowerCase()
}

/** Reads `true`, `yes`, `on`, `1` and their opposites. */
export function readSwitch(text: string): boolean | undefined {
  const word = readWord(text)
  if (/^(true|yes|y|on|1)$/.test(word)) return true
  return /^(false|no|n|off|0)$/.test(word) ? false : undefined
}

/** Reads `7400` or `10_000`. A point or a comma means different things in different countries, so neither is read. */
export function readWhole(text: string): number | undefined {
  const digits = readPlain(text)
  return /^\+?\d+(_\d+)*$/.test(digits) ? Number(digits.replaceAll('_', '')) : undefined
}

const UNITS: readonly (readonly [spellings: RegExp, length: Millis])[] = [
  [/^(ms|msecs?|millis(econds?)?)$/, 1],
  [/^(s|secs?|seconds?)$/, 1_000],
  [/^(m|mins?|minutes?)$/, 60_000],
  [/^(h|hrs?|hours?)$/, 3_600_000],
  [/^(d|days?)$/, 86_400_000],
  [/^(w|weeks?)$/, 604_800_000],
]

/** Reads `500ms`, `1.5s`, `5 min`, `1h30m` or `PT5M` as milliseconds. A number alone has `unitOfNumbers`. */
export function readMillis(text: string, unitOfNumbers: string): Millis | undefined {
  // Each part of `1h30m` needs its unit, because `1h30` could mean minutes or seconds.
  const parts = readWord(text)
    .replace(/^pt(?=.*[hms]$)/, '')
    .split(/(?<=[a-z])\s*(?=\d)/)
  let sum = 0
  for (const part of parts) {
    const [, amount, unit = parts.length === 1 ? unitOfNumbers : ''] =
      /^(\d+\.?\d*|\.\d+)\s*([a-z]+)?$/.exec(part) ?? []
    sum += Number(amount) * (UNITS.find(([spellings]) => spellings.test(unit))?.[1] ?? Number.NaN)
  }
  // `1.1 * 1000` is not quite 1100.
  return Number.isNaN(sum) ? undefined : Number(sum.toPrecision(15))
}

/**
 * Splits a list at commas, semicolons and spaces. A number after a space stays with its word: `n1 7400` is one
 * mistyped address, not two.
 */
export function readList(text: string): readonly string[] {
  return readPlain(text)
    .replace(/^\[\s*(["'].*)\]$/s, '$1')
    .split(/\s*[,;]\s*|\s+(?![\s:]*\d+(?:[\s,;]|$))/)
    .map(readPlain)
    .filter((item) => item !== '')
}

/**
 * The variables of an environment that are meant for Holdfast, in any letter case. An empty one counts as not set.
 * Left out are those that Kubernetes gives each pod for a service called `holdfast` or `holdfast-…`.
 */
export function readVariables(
  environment: Readonly<Record<string, string | undefined>>,
): Readonly<Record<string, string>> {
  const isOwn = (entry: [string, string | undefined]): entry is [string, string] => {
    const [name, value = ''] = entry
    const isOfService =
      /_SERVICE_(HOST|PORT)|_PORT_\d+_(TCP|UDP)/.test(name) ||
      (name.endsWith('_PORT') && /^(tcp|udp):/.test(value))
    return /^\W*HOLDFAST[_-]/i.test(name) && readPlain(value) !== '' && !isOfService
  }
  return Object.fromEntries(Object.entries(environment).filter(isOwn))
}

/**
 * The error for a value that was not valid UTF-8, phrased to follow its name. Node.js replaces such bytes
 * with U+FFFD, so two different names could become one.
 */
export function encodingFault(text: string): string | undefined {
  if (!text.includes('\ufffd')) return undefined
  return 'is not UTF-8, but perhaps Latin-1 or Windows-1252: write it in UTF-8'
}
