import { readWhole } from '@holdfast/primitives/internal'
import { usageError } from './exit-code.ts'

/** Parses a flag's value as an integer from `least` to `most`. */
export function wholeNumber(flag: string, text: string, least: number, most: number): number {
  const number = readWhole(text) ?? Number.NaN
  if (number >= least && number <= most) return number
  throw usageError(`${flag} ${text} must be a whole number from ${least} to ${most}`)
}
