import { invariant } from '@holdfast/primitives/internal'
import {
  anyNames,
  carrierOf,
  compare,
  engineCommands,
  eventTable,
  expectedWords,
  isAllMet,
  meaningOf,
  parseLine,
  type Step,
  streamOf,
  writeHeard,
  writeSubject,
} from '../../src/script/index.ts'
import type { Heard } from './cast.ts'

/** A command, and the lines below it. */
export interface Turn {
  readonly text: string
  readonly told: readonly string[]
}

export function groupTold(lines: readonly string[]): Turn[] {
  const turns: Turn[] = []
  for (const text of lines) {
    const last = text.startsWith(' ') ? turns.pop() : undefined
    turns.push(last === undefined ? { text, told: [] } : { ...last, told: [...last.told, text] })
  }
  return turns
}

/**
 * Holds the lines below a command against what was heard. Gives them back as far as they are right, with what was
 * heard where they are not. `more` lets time pass, for a line that tells what has not come yet.
 */
export function held(
  told: readonly string[],
  first: readonly Heard[],
  more?: () => readonly Heard[],
): readonly string[] {
  const heard = [...first]
  const lines = told.map((text) => {
    const line = parseLine(text, engineCommands)
    invariant(line !== undefined, 'something is told')
    const step = meaningOf(line.command, line.given, anyNames) as Extract<Step, { kind: 'expect' }>
    const carrier = carrierOf(step.outcome, step.of, eventTable)
    const stream = carrier === undefined ? '' : streamOf(step.outcome, carrier)
    const isMeant = (one: Heard): boolean =>
      one.stream === stream && writeSubject(one.of) === writeSubject(step.of)
    for (let turn = 0; more !== undefined && turn < 100 && !heard.some(isMeant); turn += 1) {
      heard.push(...more())
    }
    const found = heard.find(isMeant)
    if (found === undefined) return ''
    heard.splice(heard.indexOf(found), 1)
    const words = expectedWords(line.given, found.names, eventTable)
    const compared = compare({ outcomes: [step.outcome], words, isAll: true }, found)
    return isAllMet(compared) ? text : `  ${writeHeard(found)}`
  })
  return [...lines, ...heard.map((one) => `  ${writeHeard(one)}`)]
}
