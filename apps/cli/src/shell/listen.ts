import {
  type Compared,
  compare,
  isAllMet,
  writeSubject,
} from '@holdfast/lock-engine/internal/script'
import { delay } from '../io/timer.ts'
import type { Step } from './commands.ts'
import type { EventBuffer } from './event-buffer.ts'
import { streamOfAll } from './interpret.ts'

/** The steps that wait for events. */
export type ListenStep = Extract<Step, { kind: 'wait' | 'expect' | 'expect-nothing' | 'sleep' }>

/** An expectation failed. */
export class Unmet extends Error {
  override readonly name = 'Unmet'
  readonly compared: readonly Compared[]

  constructor(sentence: string, compared: readonly Compared[]) {
    super(sentence)
    this.compared = compared
  }
}

export interface Listening {
  readonly buffer: EventBuffer
  /** The fields that an `expect` lists after the outcome. */
  readonly words: ReadonlyMap<string, string>
  /** True if the event must have no other fields. */
  readonly isAll?: boolean
  readonly signal: AbortSignal
}

/** Runs a step. Rejects with `Unmet`, or with the reason of the signal. */
export async function listen(step: ListenStep, listening: Listening): Promise<void> {
  const { buffer, words, isAll = false, signal } = listening
  if (step.kind === 'sleep') {
    await delay(step.forMs, signal)
    return
  }
  if (step.kind === 'expect-nothing') {
    const received = await buffer.any(step.of, { ms: step.forMs, signal })
    if (received === undefined) return
    const compared = compare({ outcomes: ['nothing'], words }, received)
    throw new Unmet(`heard ${writeSubject(received.of)} where nothing was expected`, compared)
  }
  const outcomes = step.kind === 'expect' ? [step.outcome] : (step.outcomes ?? [])
  const stream = streamOfAll(outcomes, step.of)
  const received = await buffer.next(step.of, stream, { ms: step.withinMs, signal })
  const compared = compare({ outcomes, words, isAll }, received)
  if (isAllMet(compared)) return
  const what = received === undefined ? `nothing within ${step.withinMs} ms` : 'something else'
  throw new Unmet(`heard ${what} of ${writeSubject(step.of)}`, compared)
}
