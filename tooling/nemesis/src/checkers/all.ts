import type { Event } from '../history/event.ts'
import { allServed } from './all-served.ts'
import type { Checker, Violation } from './checker.ts'
import { noLostUpdate } from './no-lost-update.ts'
import { notifiedInTime } from './notified-in-time.ts'
import { oneHolder } from './one-holder.ts'
import { tokensRise } from './tokens-rise.ts'

const checkers: readonly Checker[] = [
  oneHolder,
  tokensRise,
  notifiedInTime,
  allServed,
  noLostUpdate,
]

export interface NamedViolation extends Violation {
  readonly checker: string
}

/** Returns the violations that all checkers find in a history, in the order of time. */
export function judge(history: readonly Event[]): readonly NamedViolation[] {
  return checkers
    .flatMap(({ name, check }) => check(history).map((found) => ({ ...found, checker: name })))
    .toSorted((one, other) => one.at - other.at)
}
