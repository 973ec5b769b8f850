/**
 * The compact encodings of the request and the grant of a file lock. See
 * `docs/wire.md` for the layout.
 */
import type { Draft } from '@holdfast/primitives/internal'
import {
  type ByteReader,
  type ByteWriter,
  type FixedForms,
  ifOnly,
} from '@holdfast/transport/internal'
import {
  type LockRange,
  lockModes,
  type SessionCall,
  type SessionEvent,
} from '../model/messages.ts'
import { hotCalls, REQUEST_FIELDS, type Request, readRequest, writeRequest } from './hot-calls.ts'
import { hotEvents } from './hot-events.ts'

const HEAD = 6
const TEXT_LENGTH_MAX = 255
const LAST_UNIT = 2n ** 64n - 1n
const FIELDS = {
  request: [...REQUEST_FIELDS, 'anyOrder', 'owner', 'range'],
  granted: ['kind', 'call', 'lock', 'outcome', 'mode', 'range', 'token'],
  range: ['start', 'end'],
} as const

export const hotCallsWithRanges: FixedForms<SessionCall> = {
  write(to, call) {
    if (call.kind !== 'request' || call.range === undefined) return hotCalls.write(to, call)
    const { range, owner, anyOrder } = call
    if (owner === undefined || anyOrder !== true) return 0
    if (ifOnly(range, FIELDS.range) === 0 || !writeRequest(to, call, HEAD)) return 0
    to.latin1(owner, TEXT_LENGTH_MAX)
    writeRange(to, range)
    return ifOnly(call, FIELDS.request)
  },
  read(from, head) {
    if (head !== HEAD) return hotCalls.read(from, head)
    const request: Draft<Request> = readRequest(from, from.uint(), 3)
    request.anyOrder = true
    request.owner = from.latin1(TEXT_LENGTH_MAX)
    request.range = readRange(from)
    return request
  },
}

export const hotEventsWithRanges: FixedForms<SessionEvent> = {
  write(to, event) {
    if (event.kind !== 'completion' || event.range === undefined) return hotEvents.write(to, event)
    const { outcome, mode, range, token } = event
    if (outcome !== 'granted' || mode === undefined || ifOnly(range, FIELDS.range) === 0) return 0
    to.byte(HEAD)
    to.uint(event.call)
    to.uint(event.lock)
    to.oneOf(lockModes, mode)
    writeRange(to, range)
    to.flags(token !== undefined)
    if (token !== undefined) to.uint63(token)
    return ifOnly(event, FIELDS.granted)
  },
  read(from, head) {
    if (head !== HEAD) return hotEvents.read(from, head)
    const [call, lock, mode, range] = [
      from.uint(),
      from.uint(),
      from.oneOf(lockModes),
      readRange(from),
    ]
    const granted = { kind: 'completion', call, lock, outcome: 'granted', mode, range } as const
    return from.flags(1) === 1 ? { ...granted, token: from.uint63() } : granted
  },
}

function writeRange(to: ByteWriter, { start, end }: LockRange): void {
  to.uint63(start)
  to.flags(end !== LAST_UNIT)
  if (end !== LAST_UNIT) to.uint63(end)
}

function readRange(from: ByteReader): LockRange {
  return { start: from.uint63(), end: from.flags(1) === 1 ? from.uint63() : LAST_UNIT }
}
