/** Words for programs, and for the sessions that a recovery awaits. */
import { visible } from '@holdfast/primitives/internal'
import type { AwaitedSession, AwaitedSessions } from './node-status.ts'
import type { Program } from './session-report.ts'

export { visible }

/**
 * Describes a program, such as `billing-7 on host-3 (pid 412)`. The text is safe for a terminal and for a
 * log line.
 */
export function wordsOfProgram({ name, host, pid, from }: Program): string {
  const location = host === undefined ? at(from) : ` on ${host}`
  return visible(`${name}${location}${pid === undefined ? '' : ` (pid ${pid})`}`)
}

function at(from: string | undefined): string {
  return from === undefined ? '' : ` at ${from}`
}

const NAMED_MAX = 3

/** A text such as `waits about 6 s more for session 1f0c9a2e of billing on host-3 (pid 412), last at n2`. */
export function describeAwaited({ count, sessions, waitMs }: AwaitedSessions): string {
  const waits = `waits about ${Math.ceil(waitMs / 1_000)} s more for`
  if (count === 0) return `${waits} any sessions from before the nodes restarted`
  const named = sessions.slice(0, NAMED_MAX).map(describeSession)
  if (named.length === 0) return `${waits} sessions of other users`
  const rest = count > named.length ? [`and ${count - named.length} more`] : []
  return `${waits} ${[...named, ...rest].join('; ')}`
}

function describeSession({ id, node, program }: AwaitedSession): string {
  const of = program === undefined ? '' : ` of ${wordsOfProgram(program)}`
  return `session ${id.slice(0, 8)}${of}, last at ${node}`
}
