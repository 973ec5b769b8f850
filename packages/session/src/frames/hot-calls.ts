/** Compact binary encodings (fixed forms) of the most frequent calls. See `docs/wire.md` for the layout. */

import {
  type ByteReader,
  type ByteWriter,
  type FixedForms,
  ifOnly,
} from '@holdfast/transport/internal'
import { lockModes, type SessionCall } from '../model/messages.ts'

/** Only a node that knows the session timeout gets `timeoutMs`, so that form needs no version of its own. */
const HEAD = { request: 2, convert: 3, unlock: 4, ping: 5, extendingPing: 8 } as const
const NAME_LENGTH_MAX = 255
const RESOURCE_FIELDS = ['space', 'name'] as const
export const REQUEST_FIELDS: readonly (keyof Request)[] = [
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
  request: [...REQUEST_FIELDS, 'alone'],
  convert: ['kind', 'call', 'lock', 'mode', 'noQueue', 'queueFair', 'useValue'],
  unlock: ['kind', 'call', 'lock'],
  ping: ['kind', 'call', 'sent', 'timeoutMs'],
} as const

export type Request = Extract<SessionCall, { readonly kind: 'request' }>

export const hotCalls: FixedForms<SessionCall> = {
  write(to, call) {
    switch (call.kind) {
      case 'request':
        return writeRequest(to, call, HEAD.request) ? ifOnly(call, FIELDS.request) : 0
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
        return readRequest(from, call)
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

/** Returns false for a request that fits no fixed form. */
export function writeRequest(to: ByteWriter, request: Request, head: number): boolean {
  const { resource, alone } = request
  if (ifOnly(resource, RESOURCE_FIELDS) === 0 || (alone ?? true) !== true) return false
  to.byte(head)
  to.uint(request.call)
  to.uint(request.lock)
  to.oneOf(lockModes, request.mode)
  to.flags(request.noQueue, request.useValue, request.notify, alone)
  to.latin1(resource.space, NAME_LENGTH_MAX)
  to.latin1(resource.name, NAME_LENGTH_MAX)
  return true
}

/** Most requests name the same lockspace as the one before. */
let lastSpace = ''

export function readRequest(from: ByteReader, call: number, flagCount = 4): Request {
  const lock = from.uint()
  const mode = from.oneOf(lockModes)
  const flags = from.flags(flagCount)
  const noQueue = (flags & 1) !== 0
  const useValue = (flags & 2) !== 0
  const notify = (flags & 4) !== 0
  lastSpace = from.latin1(NAME_LENGTH_MAX, lastSpace)
  const resource = { space: lastSpace, name: from.latin1(NAME_LENGTH_MAX) }
  if ((flags & 8) === 0)
    return { kind: 'request', call, lock, resource, mode, noQueue, useValue, notify }
  return { kind: 'request', call, lock, resource, mode, noQueue, useValue, notify, alone: true }
}
