/** Compact binary encodings (fixed forms) of the most frequent calls. See `docs/wire.md` for the layout. */

import { isPlainLabel, isPlainTimeout, textOfUtf8, utf8Of } from '@holdfast/lock-engine/internal'
import type { Draft } from '@holdfast/primitives/internal'
import {
  type ByteReader,
  type ByteWriter,
  type FixedForms,
  ifOnly,
} from '@holdfast/transport/internal'
import { lockModes, type SessionCall } from '../model/messages.ts'
import { isPlainRange, readRange, writeRange } from './hot-ranges.ts'

/** Only a node that knows the session timeout gets `timeoutMs`, so that form needs no version of its own. */
const HEAD = {
  request: 2,
  convert: 3,
  unlock: 4,
  ping: 5,
  withRange: 6,
  withOptions: 7,
  extendingPing: 8,
} as const
const NAME_LENGTH_MAX = 255
const LABEL_BYTES_MAX = 192
const RESOURCE_FIELDS = ['space', 'name'] as const
const REQUEST_FIELDS: readonly (keyof Request)[] = [
  'kind',
  'call',
  'lock',
  'resource',
  'mode',
  'noQueue',
  'useValue',
  'notify',
]
const FIELDS = {
  request: [...REQUEST_FIELDS, 'alone', 'timeoutMs', 'label'],
  withRange: [...REQUEST_FIELDS, 'anyOrder', 'owner', 'range'],
  convert: ['kind', 'call', 'lock', 'mode', 'noQueue', 'queueFair', 'useValue'],
  unlock: ['kind', 'call', 'lock'],
  ping: ['kind', 'call', 'sent', 'timeoutMs'],
} as const

type Request = Extract<SessionCall, { readonly kind: 'request' }>

export const hotCalls: FixedForms<SessionCall> = {
  write(to, call) {
    switch (call.kind) {
      case 'request':
        return writeRequest(to, call)
      case 'convert':
        to.byte(HEAD.convert)
        to.uint(call.call)
        to.uint(call.lock)
        to.oneOf(lockModes, call.mode)
        to.flags(call.noQueue, call.queueFair, call.useValue)
        return ifOnly(call, FIELDS.convert)
      case 'unlock':
        to.byte(HEAD.unlock)
        to.uint(call.call)
        to.uint(call.lock)
        return ifOnly(call, FIELDS.unlock)
      case 'ping':
        to.byte(call.timeoutMs === undefined ? HEAD.ping : HEAD.extendingPing)
        to.uint(call.call)
        to.uint(call.sent)
        if (call.timeoutMs !== undefined) to.millis(call.timeoutMs)
        return ifOnly(call, FIELDS.ping)
      default:
        return 0
    }
  },
  read(from, head) {
    const call = from.uint()
    switch (head) {
      case HEAD.request:
      case HEAD.withRange:
      case HEAD.withOptions:
        return readRequest(from, call, head)
      case HEAD.convert: {
        const lock = from.uint()
        const mode = from.oneOf(lockModes)
        const flags = from.flags(3)
        const noQueue = (flags & 1) !== 0
        const queueFair = (flags & 2) !== 0
        const useValue = (flags & 4) !== 0
        return { kind: 'convert', call, lock, mode, noQueue, queueFair, useValue }
      }
      case HEAD.unlock:
        return { kind: 'unlock', call, lock: from.uint() }
      case HEAD.ping:
        return { kind: 'ping', call, sent: from.uint() }
      case HEAD.extendingPing:
        return { kind: 'ping', call, sent: from.uint(), timeoutMs: from.millis() }
      default:
        return undefined
    }
  },
}

function writeRequest(to: ByteWriter, request: Request): number {
  const { resource, alone, timeoutMs, label, range } = request
  if (ifOnly(resource, RESOURCE_FIELDS) === 0 || (alone ?? true) !== true) return 0
  const hasOptions = timeoutMs !== undefined || label !== undefined
  if (range !== undefined) to.byte(HEAD.withRange)
  else to.byte(hasOptions ? HEAD.withOptions : HEAD.request)
  to.uint(request.call)
  to.uint(request.lock)
  to.oneOf(lockModes, request.mode)
  to.flags(request.noQueue, request.useValue, request.notify, alone)
  to.latin1(resource.space, NAME_LENGTH_MAX)
  to.latin1(resource.name, NAME_LENGTH_MAX)
  if (range === undefined)
    return !hasOptions || writeOptions(to, request) ? ifOnly(request, FIELDS.request) : 0
  if (request.owner === undefined || request.anyOrder !== true || !isPlainRange(range)) return 0
  to.latin1(request.owner, NAME_LENGTH_MAX)
  writeRange(to, range)
  return ifOnly(request, FIELDS.withRange)
}

function writeOptions(to: ByteWriter, { timeoutMs, label }: Request): boolean {
  if (!isPlainTimeout(timeoutMs) || (label !== undefined && !isPlainLabel(label))) return false
  to.flags(timeoutMs !== undefined, label !== undefined)
  if (timeoutMs !== undefined) to.millis(timeoutMs)
  if (label !== undefined) to.latin1(bytesOf(label), LABEL_BYTES_MAX)
  return true
}

/** Most requests name the same lockspace as the one before. */
let lastSpace = ''

function readRequest(from: ByteReader, call: number, head: number): Request | undefined {
  const lock = from.uint()
  const mode = from.oneOf(lockModes)
  const flags = from.flags(head === HEAD.withRange ? 3 : 4)
  const noQueue = (flags & 1) !== 0
  const useValue = (flags & 2) !== 0
  const notify = (flags & 4) !== 0
  lastSpace = from.latin1(NAME_LENGTH_MAX, lastSpace)
  const resource = { space: lastSpace, name: from.latin1(NAME_LENGTH_MAX) }
  const request: Draft<Request> =
    (flags & 8) === 0
      ? { kind: 'request', call, lock, resource, mode, noQueue, useValue, notify }
      : { kind: 'request', call, lock, resource, mode, noQueue, useValue, notify, alone: true }
  if (head === HEAD.withRange) {
    request.anyOrder = true
    request.owner = from.latin1(NAME_LENGTH_MAX)
    request.range = readRange(from)
  }
  if (head !== HEAD.withOptions) return request
  const options = from.flags(2)
  if ((options & 1) !== 0) {
    request.timeoutMs = from.millis()
    if (!isPlainTimeout(request.timeoutMs)) return undefined
  }
  if ((options & 2) !== 0) {
    request.label = readLabel(from)
    if (!isPlainLabel(request.label)) return undefined
  }
  return options === 0 ? undefined : request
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
