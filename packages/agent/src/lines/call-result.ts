import { LockTimeoutError } from '@holdfast/client'
import { messageOf } from '@holdfast/primitives/internal'
import type { CompletionEvent, LockRange } from '@holdfast/session/internal'
import type { CallResult } from './types.ts'

/** By the `code` of the client's errors. */
const FAILURES: Readonly<Record<string, CallResult>> = {
  'lock-denied': { outcome: 'denied' },
  'lock-deadlock': { outcome: 'deadlock' },
  'lock-lost': { outcome: 'lost' },
  'lock-quota': { outcome: 'refused', code: 'quota' },
  forbidden: { outcome: 'refused', code: 'forbidden' },
}

/** Converts the error of a recipe to the fields of a protocol line. */
export function failureOf(error: unknown): CallResult {
  if (LockTimeoutError.is(error))
    return { outcome: 'timed-out', code: error.reason, reason: error.message }
  const { code = '', cycle } = (error ?? {}) as { code?: string; cycle?: string }
  return { outcome: 'refused', ...FAILURES[code], reason: cycle ?? messageOf(error) }
}

/** Converts a range to the fields of a protocol line. */
export function endsOf(range: LockRange | undefined): Pick<CallResult, 'start' | 'end'> {
  return { start: range?.start.toString(), end: range?.end.toString() }
}

/** Converts a completion event to the fields of a protocol line. */
export function callResultOf(completion: CompletionEvent): CallResult {
  const { outcome, mode, token, range, value, demoted, alternate, reason, code } = completion
  const { start, end } = endsOf(range)
  return {
    outcome,
    mode,
    token: token?.toString(),
    start,
    end,
    value: value?.bytes.toHex(),
    valid: value?.valid,
    demoted,
    alternate,
    reason,
    code,
  }
}
