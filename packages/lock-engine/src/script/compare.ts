/** Compares a received event with a script's `expect` line. */
import type { Heard } from './received-event.ts'

/** The expected event, in printed form. */
export interface Wanted {
  /** The allowed outcomes; empty when any outcome is right. */
  readonly outcomes: readonly string[]
  /** The expected values by field name. `any` and `none` match a present and an absent field. */
  readonly words: ReadonlyMap<string, string>
  /** True if the event may have no other fields, except those that vary between runs. */
  readonly isAll?: boolean
}

/** The result of comparing one field. */
export interface Compared {
  readonly word: string
  /** Absent when any value is right. */
  readonly expected?: string
  /** The actual value. Absent if the event lacks the field. */
  readonly heard?: string
  readonly isMet: boolean
}

/**
 * Compares the expected event with the received one, field by field. `heard` is `undefined` after a timeout.
 */
export function compare(wanted: Wanted, heard: Heard | undefined): readonly Compared[] {
  const said = new Map(
    heard?.said.map(({ word, value }) => [word.word, word.kind.write(value, heard.names)]),
  )
  const outcome: Compared = {
    word: 'outcome',
    expected: wanted.outcomes.join('|') || 'any',
    heard: heard?.outcome ?? 'nothing',
    isMet:
      heard !== undefined &&
      (wanted.outcomes.length === 0 || wanted.outcomes.includes(heard.outcome)),
  }
  const asked = [...wanted.words].map(([word, expected]) =>
    compareWord(word, expected, said.get(word)),
  )
  const others = [...said]
    .filter(([word]) => !wanted.words.has(word))
    .map(([word, heard]) => ({
      word,
      heard,
      isMet: wanted.isAll !== true || isLeftOut(word, heard, outcome.heard),
    }))
  return [outcome, ...asked, ...others]
}

function compareWord(word: string, expected: string, heard: string | undefined): Compared {
  const said = heard === undefined ? {} : { heard }
  return { word, expected, ...said, isMet: isWordMet(word, expected, heard) }
}

/** True if every field matched. */
export function isAllMet(compared: readonly Compared[]): boolean {
  return compared.every(({ isMet }) => isMet)
}

/**
 * Whether an exact expectation may omit this field, because its value varies between runs or is the usual
 * one.
 */
function isLeftOut(word: string, heard: string, outcome: string | undefined): boolean {
  // Which of several wanted ranges is named can vary.
  if (outcome === 'blocking' && word === 'range') return true
  const isUsual = (word === 'valid' && heard === 'yes') || (word === 'also' && heard === '')
  return isUsual || ['token', 'sequence', 'reason', 'detail'].includes(word)
}

/** These fields are sentences, so a substring match suffices. */
const SUBSTRING_FIELDS: readonly string[] = ['reason', 'detail']

function isWordMet(word: string, expected: string, heard: string | undefined): boolean {
  if (expected === 'any') return heard !== undefined
  if (expected === 'none') return heard === undefined
  // An event leaves out a switch that is off.
  if (expected === 'no' && heard === undefined) return true
  if (SUBSTRING_FIELDS.includes(word)) return heard?.includes(expected) === true
  return heard === expected
}
