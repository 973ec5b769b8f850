import { readDuration } from '@holdfast/lock-engine/script'
import { usageError } from './exit-code.ts'

/** The value of a flag in milliseconds. A number without a unit is in seconds. */
export function parseDuration(flag: string, text: string): number {
  // Each part of `1h30m` needs its unit, because `1h30` could mean minutes or seconds.
  const parts = /[a-z]$/.test(text) ? text.split(/(?<=[a-z])(?=\d)/) : [text]
  const ms = parts.reduce((sum, part) => sum + (readDuration(part, 's') ?? Number.NaN), 0)
  if (!Number.isNaN(ms)) return ms
  const sentence = `${flag} "${text}" is no length of time: write 2 or 2s, 500ms, 3m, 1h30m or 30d`
  throw usageError(sentence)
}
