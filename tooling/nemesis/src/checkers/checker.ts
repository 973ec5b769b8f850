import type { Event } from '../history/event.ts'

export interface Violation {
  readonly at: number
  /** The violation, in one sentence. */
  readonly what: string
}

/** Checks one property of a run, using only the recorded history. */
export interface Checker {
  readonly name: string
  check(history: readonly Event[]): readonly Violation[]
}
