/** Compact binary encodings (fixed forms) of the most frequent events. See `docs/wire.md` for the layout. */

import {
  type ByteReader,
  type ByteWriter,
  type FixedForms,
  ifOnly,
} from '@holdfast/transport/internal'
import { lockModes, type SessionEvent } from '../model/messages.ts'
import { isPlainRange, readRange, writeRange } from './hot-ranges.ts'

const HEAD = { granted: 2, unlocked: 3, blocking: 4, grantedRange: 6, queued: 7 } as const
/** Only a client that has asked gets `extendedMs`, so that form needs no version of its own. */
const PONG = { plain: 5, extended: 8, withEpoch: 9, withBoth: 10 } as const
const FIELDS = {
  granted: ['kind', 'call', 'lock', 'outcome', 'mode', 'token', 'range'],
  unlocked: ['kind', 'call', 'lock', 'outcome'],
  blocking: ['kind', 'lock', 'mode'],
  pong: ['kind', 'call', 'sent', 'authorityMs', 'extendedMs', 'epoch'],
  queued: ['kind', 'call', 'lock', 'place'],
} as const

type Completion = Extract<SessionEvent, { readonly kind: 'completion' }>
type Pong = Extract<SessionEvent, { readonly kind: 'pong' }>

export const hotEvents: FixedForms<SessionEvent> = {
  write(to, event) {
    switch (event.kind) {
      case 'completion':
        return writeCompletion(to, event)
      case 'blocking':
        to.byte(HEAD.blocking)
        to.uint(event.lock)
        to.oneOf(lockModes, event.mode)
        return ifOnly(event, FIELDS.blocking)
      case 'queued':
        if (event.place === undefined) return 0
        to.byte(HEAD.queued)
        to.uint(event.call)
        to.uint(event.lock)
        to.uint(event.place)
        return ifOnly(event, FIELDS.queued)
      case 'pong':
        return writePong(to, event)
      default:
        return 0
    }
  },
  read(from, head) {
    switch (head) {
      case HEAD.granted:
      case HEAD.unlocked: {
        // Both get the same fields, because V8 runs code on objects of one shape faster.
        const call = from.uint()
        const lock = from.uint()
        const isGranted = head === HEAD.granted
        const outcome = isGranted ? 'granted' : 'unlocked'
        const mode = isGranted ? from.oneOf(lockModes) : undefined
        const token = isGranted && from.flags(1) === 1 ? from.uint63() : undefined
        return { kind: 'completion', call, lock, outcome, mode, token } as Completion
      }
      case HEAD.grantedRange:
        return readGrantedRange(from)
      case HEAD.blocking:
        return { kind: 'blocking', lock: from.uint(), mode: from.oneOf(lockModes) }
      case HEAD.queued:
        return { kind: 'queued', call: from.uint(), lock: from.uint(), place: from.uint() }
      case PONG.plain:
      case PONG.extended:
      case PONG.withEpoch:
      case PONG.withBoth:
        return readPong(from, head)
      default:
        return undefined
    }
  },
}

function writePong(to: ByteWriter, pong: Pong): number {
  const { extendedMs, epoch } = pong
  if (epoch === undefined) to.byte(extendedMs === undefined ? PONG.plain : PONG.extended)
  else to.byte(extendedMs === undefined ? PONG.withEpoch : PONG.withBoth)
  to.uint(pong.call)
  to.uint(pong.sent)
  to.millis(pong.authorityMs)
  if (extendedMs !== undefined) to.millis(extendedMs)
  if (epoch !== undefined) to.uint(epoch)
  return ifOnly(pong, FIELDS.pong)
}

function readPong(from: ByteReader, head: number): Pong {
  return {
    kind: 'pong',
    call: from.uint(),
    sent: from.uint(),
    authorityMs: from.millis(),
    ...((head === PONG.extended || head === PONG.withBoth) && { extendedMs: from.millis() }),
    ...(head >= PONG.withEpoch && { epoch: from.uint() }),
  }
}

function writeCompletion(to: ByteWriter, event: Completion): number {
  const { call, lock, outcome, mode, token, range } = event
  if (outcome === 'unlocked') {
    to.byte(HEAD.unlocked)
    to.uint(call)
    to.uint(lock)
    return ifOnly(event, FIELDS.unlocked)
  }
  if (outcome !== 'granted' || mode === undefined) return 0
  if (range !== undefined && !isPlainRange(range)) return 0
  to.byte(range === undefined ? HEAD.granted : HEAD.grantedRange)
  to.uint(call)
  to.uint(lock)
  to.oneOf(lockModes, mode)
  if (range !== undefined) writeRange(to, range)
  to.flags(token !== undefined)
  if (token !== undefined) to.uint63(token)
  return ifOnly(event, FIELDS.granted)
}

function readGrantedRange(from: ByteReader): Completion {
  const [call, lock, mode] = [from.uint(), from.uint(), from.oneOf(lockModes)]
  const range = readRange(from)
  const granted = { kind: 'completion', call, lock, outcome: 'granted', mode, range } as const
  return from.flags(1) === 1 ? { ...granted, token: from.uint63() } : granted
}
