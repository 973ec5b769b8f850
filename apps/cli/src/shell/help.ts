import {
  commandNamed,
  type EventWords,
  isNeeded,
  type Word,
  wordsOf,
  wordsOfEvent,
} from '@holdfast/lock-engine/script'
import { formatTable } from '../io/table.ts'
import { type Command, commands } from './commands.ts'
import { eventTable } from './event-words.ts'

/** The help on all commands, or on one. Throws a `Fault` for an unknown command. */
export function helpText(name?: string): string {
  if (name === undefined) return overview()
  const command = commandNamed(name, commands)
  const words = wordsOf(command.fields).map((word) => [`  ${formOf(word)}`, word.about])
  const expected = command.word === 'expect' ? Object.entries(eventTable).flatMap(eventHelp) : []
  return [
    usageOf(command),
    `  ${command.about}`,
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

/** The form of a command: `request LOCK NAME MODE`. Its other words are optional. */
function usageOf({ word, fields, isOfSession }: Command): string {
  const words = wordsOf(fields)
  const placed = words.filter(({ place }) => place !== undefined)
  const others = words.length > placed.length ? ' ...' : ''
  const forms = placed.map((one) => (isNeeded(one) ? ` ${placeOf(one)}` : ` [${placeOf(one)}]`))
  return `${isOfSession ? '[SESSION:] ' : ''}${word}${forms.join('')}${others}`
}

/** The form of a word in a line: `range=FROM-TO`, `no-queue`, `LOCK`. */
function formOf(word: Word<unknown>): string {
  if (word.place !== undefined) return placeOf(word)
  return word.kind.form === '' ? word.word : `${word.word}=${word.kind.form}`
}

function placeOf({ kind }: Word<unknown>): string {
  return kind.form
}

function formatRows(rows: readonly (readonly string[])[]): string {
  const [headings = [], ...rest] = rows
  return formatTable(headings, rest, (line) => line)
}
