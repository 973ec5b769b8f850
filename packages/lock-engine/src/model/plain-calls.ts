/**
 * Recognizes *plain* calls, which qualify for the fast path: a whole-resource request with an optional
 * timeout and label, and an unlock without options.
 */
import { labelLengthMax } from './limits.ts'
import { lockModes } from './lock-mode.ts'
import type { LockCall } from './messages.ts'
import { nameError } from './resource-key.ts'

export type PlainRequest = Extract<LockCall, { readonly kind: 'request' }>
/** The fields of a plain request that the tables need. */
export type Plain = Pick<PlainRequest, 'lock' | 'resource' | 'mode' | 'notify' | 'alone'> & {
  readonly label?: string | undefined
}
type Unlock = Extract<LockCall, { readonly kind: 'unlock' }>

export function isPlainRequest(call: PlainRequest): boolean {
  if (!hasOnlyPlainFields(call)) return false
  const { resource, mode, notify, noQueue, useValue, alone, timeoutMs, label } = call
  return (
    useValue === false &&
    typeof notify === 'boolean' &&
    typeof noQueue === 'boolean' &&
    (alone === undefined || alone === true) &&
    lockModes.includes(mode) &&
    typeof resource?.space === 'string' &&
    typeof resource.name === 'string' &&
    isPlainTimeout(timeoutMs) &&
    (label === undefined || isPlainLabel(label))
  )
}

/** A request with any other field takes the slow path. */
function hasOnlyPlainFields(call: PlainRequest): boolean {
  for (const field in call) {
    switch (field as keyof PlainRequest) {
      case 'kind':
      case 'call':
      case 'lock':
      case 'resource':
      case 'mode':
      case 'useValue':
      case 'notify':
      case 'noQueue':
      case 'alone':
      case 'timeoutMs':
      case 'label':
        break
      default:
        return false
    }
  }
  return true
}

/** True if the timeout is absent or valid. */
export function isPlainTimeout(timeoutMs: unknown): boolean {
  if (timeoutMs === undefined) return true
  return typeof timeoutMs === 'number' && timeoutMs > 0 && timeoutMs <= Number.MAX_SAFE_INTEGER
}

/** True if the label is absent or valid. */
export function isPlainLabel(label: unknown): boolean {
  if (typeof label !== 'string') return label === undefined
  const isSendable = label.isWellFormed() && !label.startsWith('\ufeff')
  return isSendable && label.length > 0 && label.length <= labelLengthMax
}

export function isPlainUnlock(call: LockCall): call is Unlock {
  if (call.kind !== 'unlock') return false
  for (const field in call)
    if (field !== 'kind' && field !== 'call' && field !== 'lock') return false
  return true
}

/** True for a plain request with good names, or a plain unlock. Such a call needs no further check. */
export function isPlainCall(call: LockCall): boolean {
  const isWhole = Number.isSafeInteger(call.call) && Number.isSafeInteger(call.lock)
  if (!isWhole || call.call < 0 || call.lock < 0) return false
  if (call.kind !== 'request') return isPlainUnlock(call)
  const { resource } = call
  if (!isPlainRequest(call)) return false
  for (const field in resource) if (field !== 'space' && field !== 'name') return false
  return nameError(resource) === undefined
}
