/** Defines the commands of the lock script language, and converts parsed lines to calls and steps. */
import { type CallKind, callSyntax } from './call-syntax.ts'
import { type EventTable, type EventWords, eventTable, wordsOfEvent } from './event-syntax.ts'
import { anyNames, type Names } from './names.ts'
import {
  type AnyFields,
  assemble,
  type Fields,
  type Given,
  readAt,
  type Word,
  wordsOf,
} from './parameter.ts'
import { carrierOf, outcomeKind, type Subject, subjectKind } from './received-event.ts'
import { Fault } from './script-error.ts'
import { type Kind, listKind, readLabel, textKind, timeKind } from './value-types.ts'

/** A command, which is the first word of a line. */
export interface Command {
  readonly word: string
  readonly about: string
  readonly fields: AnyFields
  /** True when a session may come before the command, as in `a: close`. */
  readonly isOfSession: boolean
  /** Returns additional parameters that depend on the arguments so far. */
  readonly wordsAfter?: (given: Given) => readonly Word<unknown>[]
}

/** Returns the parameters that may follow in a line. */
export function wordsAfter(command: Command, given: Given): readonly Word<unknown>[] {
  return [...wordsOf(command.fields), ...(command.wordsAfter?.(given) ?? [])]
}

/**
 * Converts a line to an object: the command is the `kind`, and the arguments are the fields. Throws a `Fault`
 * for an invalid argument.
 */
export function meaningOf({ word, fields }: Command, given: Given, names: Names): object {
  return { kind: word, ...assemble<object>(fields as Fields<object>, given, names) }
}

const callDescriptions: Readonly<Record<CallKind, string>> = {
  request: 'requests a new lock',
  adopt: 'adopts an orphan with this name and mode',
  convert: 'changes the mode or the range of a granted lock',
  unlock: 'releases a granted lock, or removes a waiting one',
  cancel: 'cancels a waiting request or conversion',
  purge: 'drops orphans',
  'open-space': 'opens a lockspace; all sessions that open it have the same attributes',
  'leave-space': 'leaves a lockspace',
}

/** The calls on locks and lockspaces. */
export const callCommands: readonly Command[] = (Object.keys(callSyntax) as CallKind[]).map(
  (word) => ({
    word,
    about: callDescriptions[word],
    fields: callSyntax[word] as AnyFields,
    isOfSession: true,
  }),
)

/** The commands of a script that are not calls. */
export type Step =
  | { readonly kind: 'session'; readonly sessions: readonly string[]; readonly node?: string }
  | { readonly kind: 'close' }
  | {
      readonly kind: 'expect'
      readonly of: Subject
      readonly outcome: string
      readonly withinMs: number
    }
  | { readonly kind: 'sleep'; readonly forMs: number }

type FieldsOf<Name extends Step['kind']> = Omit<Extract<Step, { kind: Name }>, 'kind'>

const newSessionKind: Kind<string> = {
  form: 'SESSION',
  hint: 'a name for the session',
  read: readLabel,
  write: (name) => name,
}

const session: Fields<FieldsOf<'session'>> = {
  sessions: {
    word: 'session',
    kind: listKind(newSessionKind),
    about: 'a name for the session; several sessions are opened on different nodes',
    place: 1,
  },
  node: {
    word: 'node',
    kind: {
      ...textKind('NODE', 'the name of a node, or an address'),
      choices: ({ nodes }) => nodes,
    },
    about: 'the node, by name or address (default: the first that answers)',
    place: 2,
    isOptional: true,
  },
}

/** The command that opens a session. */
export const sessionCommand: Command = {
  word: 'session',
  about: 'opens a session and makes it the current one',
  fields: session as AnyFields,
  isOfSession: false,
}

/** The command that ends a session. */
export const closeCommand: Command = {
  word: 'close',
  about: 'closes the session and releases its locks',
  fields: {},
  isOfSession: true,
}

/** The duration parameter. */
export const forWord: Word<number> = { word: 'for', kind: timeKind, about: 'how long', place: 1 }

/** The command that waits for a time. */
export const sleepCommand: Command = {
  word: 'sleep',
  about: 'waits',
  fields: { forMs: forWord },
  isOfSession: false,
}

/** The parameter for the lock or session that should receive an event. */
export const ofWord: Word<Subject> = {
  word: 'of',
  kind: subjectKind,
  about: 'a lock, or a session with a colon (`a:`)',
  place: 1,
}

/** The timeout parameter. Default 10 s. */
export const withinWord: Word<number> = {
  word: 'within',
  kind: timeKind,
  about: 'how long to listen (10s)',
  fallback: () => 10_000,
}

/** Creates the command `expect` for the events of this table. */
export function expectCommand(table: EventTable): Command {
  const expect: Fields<FieldsOf<'expect'>> = {
    of: ofWord,
    outcome: {
      word: 'outcome',
      kind: outcomeKind(table),
      about: 'the outcome that the next event must have',
      place: 2,
    },
    withinMs: withinWord,
  }
  return {
    word: 'expect',
    about: 'waits for the next event, and compares its outcome and words with the given ones',
    fields: expect as AnyFields,
    isOfSession: false,
    wordsAfter: (given) => {
      const carrier = expectedCarrier(given, table)
      return carrier === undefined ? [] : wordsOfEvent(carrier)
    },
  }
}

/** The event type that an `expect` refers to; `undefined` if its first arguments are invalid. */
function expectedCarrier(given: Given, table: EventTable): EventWords | undefined {
  const [outcome, of] = [given.get('outcome')?.value, given.get('of')?.value]
  if (outcome === undefined || of === undefined) return undefined
  return carrierOf(outcome, subjectKind.read(of, anyNames), table)
}

/** The arguments of an `expect` after the outcome, normalized to the form in which events are printed. */
export function expectedWords(
  given: Given,
  names: Names,
  table: EventTable,
): ReadonlyMap<string, string> {
  const carrier = expectedCarrier(given, table)
  if (carrier === undefined) {
    const word = given.get('outcome')
    throw new Fault(`${given.get('of')?.value} never says ${word?.value}`, { word })
  }
  return new Map(
    wordsOfEvent(carrier).flatMap((wanted): [string, string][] => {
      const found = given.get(wanted.word)
      if (found === undefined) return []
      const isOpen = found.value === 'any' || found.value === 'none'
      const text = isOpen ? found.value : wanted.kind.write(readAt(found, wanted, names), names)
      return [[wanted.word, text]]
    }),
  )
}

/** The commands available to a script that runs against the bare lock engine. */
export const engineCommands: readonly Command[] = [
  ...callCommands,
  sessionCommand,
  closeCommand,
  expectCommand(eventTable),
  sleepCommand,
]
