import type { Heard } from './heard.ts'

/** The expected event, in the words in which events are shown. */
export interface Wanted {
  /** The allowed outcomes; empty when any outcome is right. */
  readonly outcomes: readonly string[]
  /** The expected values by their words. `any` and `none` have a meaning of their own. */
  readonly words: ReadonlyMap<string, string>
  /** True when the event may have no other words, except those that differ from run to run. */
  readonly isAll?: boolean
}

/** A row of the comparison, for one word. */
export interface Compared {
  readonly word: string
  /** Absent when any value is right. */
  readonly expected?: string
  /** Absent when the event does not have the word. */
  readonly heard?: string
  readonly isMet: boolean
}

/**
 * Compares the expected event with the real one, word by word. `heard` is `undefined` when none came in time.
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
      isMet: wanted.isAll !== true || isLeftOut(word, heard),
    }))
  return [outcome, ...asked, ...others]
}

function compareWord(word: string, expected: string, heard: string | undefined): Compared {
  const said = heard === undefined ? {} : { heard }
  return { word, expected, ...said, isMet: isWordMet(word, expected, heard) }
}

/** True when every expected value has come. */
export function isAllMet(compared: readonly Compared[]): boolean {
  return compared.every(({ isMet }) => isMet)
}

/**
 * Whether a line for a complete event may leave this word out: because its value differs from run to run, or is
 * the usual one.
 */
function isLeftOut(word: string, heard: string): boolean {
  const isUsual = (word === 'valid' && heard === 'yes') || (word === 'also' && heard === '')
  return isUsual || ['token', 'sequence', 'reason', 'detail'].includes(word)
}

/** For these words a piece of the text is enough, because they are sentences. */
const PARTLY: readonly string[] = ['reason', 'detail']

function isWordMet(word: string, expected: string, heard: string | undefined): boolean {
  if (expected === 'any') return heard !== undefined
  if (expected === 'none') return heard === undefined
  // An event leaves out a switch that is off.
  if (expected === 'no' && heard === undefined) return true
  if (PARTLY.includes(word)) return heard?.includes(expected) === true
  return heard === expected
}
