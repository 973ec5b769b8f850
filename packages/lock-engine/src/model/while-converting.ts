import { type Claim, commonMode } from './conversion.ts'
import type { EngineCall, LockMode } from './messages.ts'
import { intersection } from './range.ts'

/** The parameters that determine which mode and range a conversion may result in. */
export type Conversion = Pick<
  Extract<EngineCall, { readonly kind: 'convert' }>,
  'mode' | 'range' | 'alternatePR' | 'alternateCW' | 'demote'
>

/**
 * The mode and range that a holder may rely on while a conversion is pending. They are the common part of what
 * the lock has and what it may get. With `demote`, and when there is no common part, that is NL.
 */
export function whileConverting({ mode, range }: Claim, to: Conversion): Claim {
  const ends: LockMode[] = [to.mode]
  if (to.alternatePR === true) ends.push('PR')
  if (to.alternateCW === true) ends.push('CW')
  const part = to.range === undefined ? range : intersection(range, to.range)
  if (to.demote === true || part === 'nothing') return { mode: 'NL', range }
  return { mode: ends.reduce(commonMode, mode), range: part }
}
