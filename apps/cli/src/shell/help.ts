/** Generates the shell's `help` output from the command definitions. */
import {
  commandNamed,
  type EventWords,
  isNeeded,
  type Word,
  wordsOf,
  wordsOfEvent,
} from '@holdfast/lock-engine/internal/script'
import { type Command, commands } from './commands.ts'
import { eventTable } from './event-syntax.ts'

const COLUMNS = 80
/** A longer form gets a line of its own, so that the explanations keep half of the width. */
const FORM_COLUMNS_MAX = 38

/** Help for all commands, or for one. Throws for an unknown command. */
export function helpText(name?: string): string {
  if (name === undefined) return overview()
  const command = commandNamed(name, commands)
  const words = wordsOf(command.fields).map((word) => [`  ${formOf(word)}`, word.about])
  const expected = command.word === 'expect' ? Object.entries(eventTable).flatMap(eventHelp) : []
  return [
    usageOf(command),
    wrap('  ', command.about),
    ...(words.length === 0 ? [] : ['', formatRows([...words, ...expected])]),
  ].join('\n')
}

function overview(): string {
  const rows = commands.map((command) => [usageOf(command), command.about])
  return `${formatRows(rows)}\n\n\`help request\` tells the words of a command.`
}

function eventHelp([kind, event]: readonly [string, EventWords]): readonly string[][] {
  return wordsOfEvent(event).map((word) => [`  ${formOf(word)}`, `${kind}: ${word.about}`])
}

/** A command's synopsis: `request LOCK NAME MODE`. Its other arguments are optional. */
function usageOf({ word, fields, isOfSession }: Command): string {
  const words = wordsOf(fields)
  const placed = words.filter(({ place }) => place !== undefined)
  const others = words.length > placed.length ? ' ...' : ''
  const forms = placed.map((one) => (isNeeded(one) ? ` ${one.kind.form}` : ` [${one.kind.form}]`))
  return `${isOfSession ? '[SESSION:] ' : ''}${word}${forms.join('')}${others}`
}

/** An argument's syntax: `range=FROM-TO`, `no-queue`, `LOCK`. */
function formOf(word: Word<unknown>): string {
  if (word.place !== undefined) return word.kind.form
  return word.kind.form === '' ? word.word : `${word.word}=${word.kind.form}`
}

/** Two columns: the forms, and their explanations. */
function formatRows(rows: readonly (readonly string[])[]): string {
  const lengths = rows.map(([form = '']) => form.length)
  const width = Math.max(0, ...lengths.filter((length) => length <= FORM_COLUMNS_MAX))
  const formatRow = ([form = '', about = '']: readonly string[]): string =>
    form.length <= width
      ? wrap(form.padEnd(width + 2), about)
      : `${form}\n${wrap(' '.repeat(width + 2), about)}`
  return rows.map(formatRow).join('\n')
}

/** Puts the text behind `lead`, and breaks it into lines that begin in the same column. */
function wrap(lead: string, text: string): string {
  const lines =
    text.match(new RegExp(`\\S.{0,${COLUMNS - lead.length - 1}}(?= |$)|\\S+`, 'g')) ?? []
  return lead + lines.join(`\n${' '.repeat(lead.length)}`)
}
