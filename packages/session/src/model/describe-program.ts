import { visible } from '@holdfast/primitives/internal'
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
