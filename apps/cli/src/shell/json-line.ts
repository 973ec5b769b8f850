import {
  commandNamed,
  Fault,
  type GivenWord,
  isNeeded,
  parseLine,
  unknownWord,
  wordsAfter,
  wordsOf,
} from '@holdfast/lock-engine/internal/script'
import { encodingFault } from '@holdfast/primitives/internal'
import { commands } from './commands.ts'
import type { Line } from './interpret.ts'

/** Parses a line in either form: shell syntax, or one JSON object. */
export function readLine(text: string): Line | undefined {
  const line = /^\s*\{/.test(text) ? parseJsonLine(text) : parseLine(text, commands)
  const problem = encodingFault(text)
  if (problem === undefined || line === undefined) return line
  // A comment may have any encoding.
  const word = [line.session, ...line.given.values()].find((one) => encodingFault(one?.value ?? ''))
  if (word !== undefined) throw new Fault(`this word ${problem}`, { word })
  return line
}

/**
 * Parses a JSON line: `{"do": COMMAND, "in": SESSION, ARGUMENT: VALUE, ...}`. A value is a string in shell
 * syntax, a boolean, a number or a list.
 */
function parseJsonLine(text: string): Line {
  const { do: name, in: session, ...values } = readObject(text)
  const word = textOf('do', name)
  const command = commandNamed(word, commands, { text: 'do' })
  const given = new Map<string, GivenWord>()
  // Positional arguments come first, because they determine which others are allowed.
  const placed = wordsOf(command.fields)
    .filter(isNeeded)
    .map(({ word: key }) => key)
  const keys = Object.keys(values)
  for (const key of [...placed.filter((one) => keys.includes(one)), ...keys]) {
    if (given.has(key)) continue
    const words = wordsAfter(command, given)
    if (!words.some(({ word: known }) => known === key)) {
      throw unknownWord(command, words, { text: key })
    }
    given.set(key, { text: key, value: textOf(key, values[key]) })
  }
  if (session === undefined) return { command, given }
  if (!command.isOfSession)
    throw new Fault(`${word} takes no session before it`, { word: { text: 'in' } })
  return { command, given, session: { text: 'in', value: textOf('in', session) } }
}

function readObject(text: string): Readonly<Record<string, unknown>> {
  const value = readJson(text)
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) {
    return value as Readonly<Record<string, unknown>>
  }
  throw new Fault('a line is one JSON object: {"do": "request", "lock": "x", ...}')
}

function readJson(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch (cause) {
    const detail = cause instanceof Error ? cause.message : String(cause)
    throw new Fault(`this is no JSON: ${detail}`, { cause })
  }
}

function textOf(key: string, value: unknown): string {
  if (typeof value === 'string') return value
  if (typeof value === 'boolean') return value ? 'yes' : 'no'
  if (typeof value === 'number') return String(value)
  if (Array.isArray(value)) return value.map((one) => textOf(key, one)).join(',')
  throw new Fault(`${key} must be a text, a number, true or false, or a list`, {
    word: { text: key },
  })
}
