import type { CompletionEvent } from '@holdfast/session'
import { hexOfBytes } from './hex.ts'
import type { CallResult } from './types.ts'

/** Converts a completion event to the fields of a protocol line. */
export function callResultOf(completion: CompletionEvent): CallResult {
  const { outcome, mode, token, range, value, demoted, alternate, reason, code } = completion
  return {
    outcome,
    mode,
    token: token?.toString(),
    start: range?.start.toString(),
    end: range?.end.toString(),
    value: value && hexOfBytes(value.bytes),
    valid: value?.valid,
    demoted,
    alternate,
    reason,
    code,
  }
}
