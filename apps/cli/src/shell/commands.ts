/** Every command of the shell. The parser, the completion and the help use this list. */
import {
  type Command as AnyCommand,
  type AnyFields,
  callCommands,
  closeCommand,
  expectCommand,
  type Fields,
  forWord,
  type Kind,
  listKind,
  ofWord,
  outcomeKind,
  readLabel,
  type Step as ScriptStep,
  type Subject,
  sessionCommand,
  sleepCommand,
  textKind,
  withinWord,
} from '@holdfast/lock-engine/internal/script'
import { type NodeCallKind, nodeCallSyntax } from './call-syntax.ts'
import { eventTable } from './event-syntax.ts'

/** The commands that the shell carries out itself. */
export type Step =
  | ScriptStep
  | { readonly kind: 'use'; readonly session: string }
  | {
      readonly kind: 'wait'
      readonly of: Subject
      readonly outcomes?: readonly string[]
      readonly withinMs: number
    }
  | { readonly kind: 'expect-nothing'; readonly forMs: number; readonly of?: Subject }
  | { readonly kind: 'show' }
  | { readonly kind: 'help'; readonly command?: string }
  | { readonly kind: 'quit' }

type OwnKind = Exclude<Step['kind'], ScriptStep['kind']>
type FieldsOf<Name extends OwnKind> = Omit<Extract<Step, { kind: Name }>, 'kind'>

export interface Command extends AnyCommand {
  readonly sort: 'call' | 'step'
}

const sessionKind: Kind<string> = {
  form: 'SESSION',
  hint: 'the name of a session',
  read: (text, names) => names.session(readLabel(text)),
  write: (name) => name,
  choices: ({ sessions }) => sessions,
}

/** The syntax of each step. A new step or field without an entry is a compile error. */
const stepSyntax: { readonly [Name in OwnKind]: Fields<FieldsOf<Name>> } = {
  use: { session: { word: 'session', kind: sessionKind, about: 'which session', place: 1 } },
  wait: {
    of: ofWord,
    outcomes: {
      word: 'outcomes',
      kind: listKind(outcomeKind(eventTable)),
      about: 'the outcomes that are accepted (default: any answer to a call)',
      place: 2,
      isOptional: true,
    },
    withinMs: withinWord,
  },
  'expect-nothing': {
    forMs: forWord,
    of: { ...ofWord, about: 'only of this lock or session', place: 2, isOptional: true },
  },
  show: {},
  help: {
    command: {
      word: 'command',
      kind: {
        ...textKind('COMMAND', 'a command'),
        choices: () => commands.map(({ word }) => word),
      },
      about: 'the command to explain',
      place: 1,
      isOptional: true,
    },
  },
  quit: {},
}

function call(word: NodeCallKind, about: string): AnyCommand {
  return { word, about, fields: nodeCallSyntax[word] as AnyFields, isOfSession: true }
}

function step(word: OwnKind, about: string): AnyCommand {
  return { word, about, fields: stepSyntax[word] as AnyFields, isOfSession: false }
}

const calls = [
  ...callCommands,
  call('query', 'shows members, locks or sessions'),
  call('order', 'changes the cluster'),
  call('revoke', 'takes a session or a lock from its program'),
]

const steps = [
  sessionCommand,
  step('use', 'makes another session the current one'),
  closeCommand,
  step('wait', 'waits for the next event; the script fails when the event has another outcome'),
  expectCommand(eventTable),
  step(
    'expect-nothing',
    'fails when an event comes in this time, or came before and was not taken',
  ),
  sleepCommand,
  step('show', 'shows the sessions and locks of this shell, and which locks wait'),
  step('help', 'lists the commands, or the words of one command'),
  step('quit', 'closes all sessions and ends the shell'),
]

export const commands: readonly Command[] = [
  ...calls.map((one) => ({ ...one, sort: 'call' }) as const),
  ...steps.map((one) => ({ ...one, sort: 'step' }) as const),
]
