/**
 * Parses an env file. Node.js's `parseEnv` would silently skip an invalid line, or join it to the next name.
 */
import { encodingFault } from '@holdfast/primitives/internal'

/** `NAME=value`, also after `export`, `set` or `$env:`. A value in quotes may have several lines. Or any other line. */
const STATEMENT =
  /^[^\S\n]*(?:(?:(?:export|set)[ \t]+|\$env:)?(?<name>[\w.-]+)[^\S\n]*=[^\S\n]*(?:(?<quote>["'`])(?<quoted>[\s\S]*?)\k<quote>|(?<bare>[^#\n]*)))?(?<rest>.*)$/gim

/** The file's variables, with upper-case names. Anything that is ignored is reported to `warn`. */
export function readSettings(
  path: string,
  text: string,
  warn: (sentence: string) => void,
): Readonly<Record<string, string>> {
  const variables = new Map<string, string>()
  for (const { groups = {}, index } of text.matchAll(STATEMENT)) {
    const { name, quoted, bare = '', rest = '' } = groups
    const location = `line ${text.slice(0, index).split('\n').length} of ${path}`
    if (/^\s*[^\s#]/.test(rest)) warn(`${location} is not NAME=value; what does not fit is ignored`)
    if (name === undefined) continue
    const [key, value] = [name.toUpperCase(), quoted ?? bare.trim()]
    if (rest !== '' && /\S$/.test(bare))
      warn(`${location}: # begins a comment; put ${key} in quotes`)
    if (variables.has(key)) warn(`${key} is given again in ${location}; the last one counts`)
    const problem = key.startsWith('HOLDFAST_') ? encodingFault(value) : undefined
    if (problem !== undefined) throw new TypeError(`${location} ${problem}`)
    variables.set(key, value)
  }
  return Object.fromEntries(variables)
}
