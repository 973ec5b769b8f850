/** Parses one line of a lock script into its session, command and arguments. */
import { nearestName } from '@holdfast/primitives/internal'
import { type Command, wordsAfter } from './command.ts'
import { type Given, type GivenWord, isNeeded, type Word } from './parameter.ts'
import { Fault, type SourceToken } from './script-error.ts'
import { splitWords, type TypedWord } from './tokenizer.ts'

/** A parsed line whose names are not yet resolved. */
export interface Line<Known extends Command = Command> {
  readonly command: Known
  /** The session in front of the command. */
  readonly session?: GivenWord
  readonly given: Given
  /** True if the line is indented, which makes it an expected event with all its fields. */
  readonly isTold?: true
}

/**
 * Reads `[SESSION:] COMMAND WORDS`. A line that begins with white space is an expected event, so its command is
 * `expect`. Returns `undefined` for an empty line or a comment.
 */
export function parseLine<Known extends Command>(
  text: string,
  commands: readonly Known[],
): Line<Known> | undefined {
  const typed = splitWords(text)
  const [first, ...others] = typed
  if (first === undefined) return undefined
  if (first.at > 0) {
    const command = commandNamed('expect', commands)
    return { command, given: readGiven(command, typed), isTold: true }
  }
  if (!isPrefix(first)) return parseCommand(first, others, commands)
  const [word, ...rest] = others
  if (word === undefined) throw new Fault('a command is missing after the session', { word: first })
  const line = parseCommand(word, rest, commands)
  if (!line.command.isOfSession) {
    throw new Fault(`${line.command.word} takes no session before it`, { word: first })
  }
  return { ...line, session: { ...first, value: first.text.slice(0, -1) } }
}

/** True for the name of a session with its colon, as in `a: request`. */
export function isPrefix({ text, quotedFrom }: TypedWord): boolean {
  return text.length > 1 && text.endsWith(':') && quotedFrom === undefined
}

/** Looks up a command. Throws a `Fault` that points at the token if there is none. */
export function commandNamed<Known extends Command>(
  name: string,
  commands: readonly Known[],
  word?: SourceToken,
): Known {
  const command = commands.find((one) => one.word === name)
  if (command !== undefined) return command
  const known = commands.map((one) => one.word)
  throw new Fault(`no command is called ${name}${orRather(name, known)}`, { word })
}

function parseCommand<Known extends Command>(
  first: TypedWord,
  rest: readonly TypedWord[],
  commands: readonly Known[],
): Line<Known> {
  const command = commandNamed(first.text, commands, first)
  return { command, given: readGiven(command, rest) }
}

/** Binds the tokens to the command's parameters. */
export function readGiven(command: Command, typed: readonly TypedWord[]): Given {
  const given = new Map<string, GivenWord>()
  const queue = [...typed]
  for (;;) {
    const next = queue.shift()
    if (next === undefined) return given
    const { word, value } = readWord(command, given, next, queue)
    if (given.has(word)) throw new Fault(`${word} is given twice`, { word: next })
    given.set(word, { ...next, value })
  }
}

interface WordAndValue {
  readonly word: string
  readonly value: string
}

function readWord(
  command: Command,
  given: Given,
  typed: TypedWord,
  queue: TypedWord[],
): WordAndValue {
  const words = wordsAfter(command, given)
  const named = readNamed(words, typed)
  if (named !== undefined) return named
  const due = words.filter(({ place, word }) => place !== undefined && !given.has(word))
  const needed = due.find(isNeeded)
  if (needed !== undefined) return { word: needed.word, value: typed.text }
  const bare =
    typed.quotedFrom === undefined ? words.find(({ word }) => word === typed.text) : undefined
  if (bare !== undefined) return readBare(bare, typed, queue)
  const [optional] = due
  if (optional !== undefined) return { word: optional.word, value: typed.text }
  throw unknownWord(command, words, typed)
}

/** `word=value` */
function readNamed(words: readonly Word<unknown>[], typed: TypedWord): WordAndValue | undefined {
  const at = typed.text.indexOf('=')
  if (at < 1 || at >= (typed.quotedFrom ?? Number.POSITIVE_INFINITY)) return undefined
  const name = typed.text.slice(0, at)
  const known = words.some(({ word }) => word === name)
  return known ? { word: name, value: typed.text.slice(at + 1) } : undefined
}

/** Reads a boolean flag, or a parameter name followed by its value. */
function readBare(
  { word, kind }: Word<unknown>,
  typed: TypedWord,
  queue: TypedWord[],
): WordAndValue {
  if (kind.form === '') return { word, value: 'yes' }
  const value = queue.shift()
  if (value === undefined) throw new Fault(`${word} needs a value: ${kind.hint}`, { word: typed })
  return { word, value: value.text }
}

/** The error for an unknown parameter. It lists the valid ones. */
export function unknownWord(
  command: Command,
  words: readonly Word<unknown>[],
  typed: SourceToken,
): Fault {
  const known = words.filter(({ place }) => place === undefined).map(({ word }) => word)
  const [name = ''] = typed.text.split('=')
  const hint = known.length === 0 ? '; it takes no more words' : `; it has ${known.join(', ')}`
  return new Fault(`${command.word} has no word ${name}${orRather(name, known, hint)}`, {
    word: typed,
  })
}

/** A hint with the name that the user probably meant. */
export function orRather(
  name: string,
  known: readonly string[],
  otherwise = '; see `help`',
): string {
  const nearest = nearestName(name, known)
  return nearest === undefined ? otherwise : `; did you mean ${nearest}?`
}
