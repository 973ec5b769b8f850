/**
 * The compact encoding of a request with a timeout, a label or both. See
 * `docs/wire.md` for the layout.
 */
import { isPlainLabel, isPlainTimeout, textOfUtf8, utf8Of } from '@holdfast/lock-engine/internal'
import type { Draft } from '@holdfast/primitives/internal'
import { type ByteReader, type FixedForms, ifOnly } from '@holdfast/transport/internal'
import type { SessionCall } from '../model/messages.ts'
import { REQUEST_FIELDS, type Request, readRequest, writeRequest } from './hot-calls.ts'
import { hotCallsWithRanges } from './hot-ranges.ts'

const HEAD = 7
const LABEL_BYTES_MAX = 192
const FIELDS = [...REQUEST_FIELDS, 'alone', 'timeoutMs', 'label'] as const

export const hotCallsWithOptions: FixedForms<SessionCall> = {
  write(to, call) {
    if (call.kind !== 'request') return hotCallsWithRanges.write(to, call)
    const { timeoutMs, label } = call
    if (timeoutMs === undefined && label === undefined) return hotCallsWithRanges.write(to, call)
    if (!isPlainTimeout(timeoutMs) || !isPlainLabel(label)) return 0
    if (!writeRequest(to, call, HEAD)) return 0
    to.flags(timeoutMs !== undefined, label !== undefined)
    if (timeoutMs !== undefined) to.millis(timeoutMs)
    if (label !== undefined) to.latin1(bytesOf(label), LABEL_BYTES_MAX)
    return ifOnly(call, FIELDS)
  },
  read(from, head) {
    if (head !== HEAD) return hotCallsWithRanges.read(from, head)
    const request: Draft<Request> = readRequest(from, from.uint())
    const flags = from.flags(2)
    if ((flags & 1) !== 0) request.timeoutMs = from.millis()
    if ((flags & 2) !== 0) request.label = readLabel(from)
    const isGood = flags !== 0 && isPlainTimeout(request.timeoutMs) && isPlainLabel(request.label)
    return isGood ? request : undefined
  },
}

/** Most requests have the same label as the one before. */
let last = { label: '', bytes: '' }

function bytesOf(label: string): string {
  if (label !== last.label) last = { label, bytes: isAscii(label) ? label : utf8Of(label) }
  return last.bytes
}

/** Bytes that are no UTF-8 give an empty label, which no request may have. */
function readLabel(from: ByteReader): string {
  const bytes = from.latin1(LABEL_BYTES_MAX, last.bytes)
  if (bytes === last.bytes) return last.label
  const label = isAscii(bytes) ? bytes : textOfUtf8(bytes)
  if (label !== undefined) last = { label, bytes }
  return label ?? ''
}

function isAscii(text: string): boolean {
  for (let at = 0; at < text.length; at += 1) if (text.charCodeAt(at) > 0x7f) return false
  return true
}
