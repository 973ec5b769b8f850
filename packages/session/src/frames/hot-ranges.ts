/**
 * The compact encodings that protocol version 2 adds: the request and the grant of a file lock. See
 * `docs/wire.md` for the layout.
 */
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
import { hotCalls, RESOURCE_FIELDS } from './hot-calls.ts'
import { hotEvents } from './hot-events.ts'

const HEAD = 6
const TEXT_LENGTH_MAX = 255
const LAST_UNIT = 2n ** 64n - 1n
const FIELDS = {
  request: [
    'kind',
    'call',
    'lock',
    'resource',
    'mode',
    'noQueue',
    'useValue',
    'notify',
    'anyOrder',
    'owner',
    'range',
  ],
  granted: ['kind', 'call', 'lock', 'outcome', 'mode', 'range', 'token'],
  range: ['start', 'end'],
} as const

export const hotCallsWithRanges: FixedForms<SessionCall> = {
  write(to, call) {
    if (call.kind !== 'request' || call.range === undefined) return hotCalls.write(to, call)
    const { resource, range, owner, anyOrder } = call
    if (owner === undefined || anyOrder !== true) return 0
    if (ifOnly(resource, RESOURCE_FIELDS) === 0 || ifOnly(range, FIELDS.range) === 0) return 0
    to.byte(HEAD)
    to.uint(call.call)
    to.uint(call.lock)
    to.oneOf(lockModes, call.mode)
    to.flags(call.noQueue, call.useValue, call.notify)
    for (const text of [resource.space, resource.name, owner]) to.latin1(text, TEXT_LENGTH_MAX)
    writeRange(to, range)
    return ifOnly(call, FIELDS.request)
  },
  read(from, head) {
    if (head !== HEAD) return hotCalls.read(from, head)
    const [call, lock, mode, flags] = [
      from.uint(),
      from.uint(),
      from.oneOf(lockModes),
      from.flags(3),
    ]
    const resource = { space: from.latin1(TEXT_LENGTH_MAX), name: from.latin1(TEXT_LENGTH_MAX) }
    return {
      kind: 'request',
      call,
      lock,
      resource,
      mode,
      noQueue: (flags & 1) !== 0,
      useValue: (flags & 2) !== 0,
      notify: (flags & 4) !== 0,
      anyOrder: true,
      owner: from.latin1(TEXT_LENGTH_MAX),
      range: readRange(from),
    }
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
