import type { NumberlessCall } from '@holdfast/client/internal'
import {
  type Line as AnyLine,
  anyNames,
  carrierOf,
  expectedWords,
  Fault,
  meaningOf,
  type Names,
  type Subject,
  streamOf,
} from '@holdfast/lock-engine/internal/script'
import type { Command, Step } from './commands.ts'
import { eventTable } from './event-syntax.ts'

export type Line = AnyLine<Command>
type Invocation = Pick<Line, 'command' | 'given'>

/** Converts a line to a call. Throws for an invalid argument. */
export function callOf({ command, given }: Invocation, names: Names): NumberlessCall {
  return meaningOf(command, given, names) as NumberlessCall
}

/** Converts a line to a step. Throws for an invalid argument. */
export function stepOf({ command, given }: Invocation, names: Names): Step {
  const step = meaningOf(command, given, names) as Step
  if (step.kind === 'wait') streamOfAll(step.outcomes ?? [], step.of)
  return step
}

/** Checks a line without running it. Does not check whether its names exist. */
export function checkLine(line: Line): void {
  if (line.command.sort === 'call') callOf(line, anyNames)
  else stepOf(line, anyNames)
  if (line.command.word === 'expect') expectedWords(line.given, anyNames, eventTable)
}

/**
 * The ordered event stream that these outcomes belong to; `answers` by default. Throws if they belong to
 * different streams.
 */
export function streamOfAll(outcomes: readonly string[], of: Subject): string {
  const streams = outcomes.map((outcome) => {
    const carrier = carrierOf(outcome, of, eventTable)
    return carrier === undefined ? 'answers' : streamOf(outcome, carrier)
  })
  const [first = 'answers'] = streams
  const odd = streams.findIndex((stream) => stream !== first)
  if (odd < 0) return first
  throw new Fault(
    `${outcomes[0]} and ${outcomes[odd]} do not come in one order: wait for each by itself`,
  )
}
