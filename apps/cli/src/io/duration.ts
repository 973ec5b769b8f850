import { readMillis } from '@holdfast/primitives/internal'
import { usageError } from './exit-code.ts'

/** The value of a flag in milliseconds. A number without a unit is in seconds. */
export function parseDuration(flag: string, text: string): number {
  const ms = readMillis(text, 's')
  if (ms !== undefined) return ms
  const sentence = `${flag} "${text}" is no length of time: write 2 or 2s, 500ms, 3m, 1h30m or 30d`
  throw usageError(sentence)
}

/** The option of `connect` for the flag `--session-timeout`. */
export function readSessionTimeout(text: string | undefined): { sessionTimeoutMs?: number } {
  if (text === undefined) return {}
  const sessionTimeoutMs = parseDuration('--session-timeout', text)
  if (sessionTimeoutMs <= 10_000) return { sessionTimeoutMs }
  throw usageError(`--session-timeout ${text} is above 10s, the most that a cluster can have`)
}
