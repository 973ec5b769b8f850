/**
 * Writes the most frequent lock messages between nodes in *fixed forms*: without the names of their fields, which
 * MessagePack would send. Each row has the first byte, the kind and the fields. The brackets name the methods of
 * `ByteWriter`. `mode` is `oneOf(lockModes)`.
 *
 *   2 lookup     lock takenOver ask session sessionLock flags (uint each), mode, key (latin1)
 *   3 request    the same
 *   4 convert    lock takenOver ask flags (uint), mode
 *   5 unlock     lock takenOver ask (uint), invalidate (flags)
 *   6 master-is  lock master takenOver (uint)
 *   7 appointed  lock counter (uint)
 *   8 granted    lock ask sequence takenOver (uint), mode,
 *                valid and whether a token follows (flags), token (uint63)
 *   9 unlocked   lock ask (uint)
 *  10 convert    as 4, and then call (uint)
 *
 * `hot-reclaims.ts` has further forms.
 */

import { lockModes } from '@holdfast/lock-engine'
import {
  counterMax,
  flagsMax,
  isKey,
  keyLengthMax,
  type LockMessage,
} from '@holdfast/lock-engine/internal'
import {
  type ByteReader,
  type ByteWriter,
  type FixedForms,
  ifOnly,
} from '@holdfast/transport/internal'
import { type ReclaimMessage, readOfReclaim, writeOfReclaim } from './hot-reclaims.ts'

const HEAD = {
  lookup: 2,
  request: 3,
  convert: 4,
  unlock: 5,
  'master-is': 6,
  appointed: 7,
  granted: 8,
  unlocked: 9,
  numberedConvert: 10,
} as const

const FIELDS = {
  request: ['kind', 'lock', 'takenOver', 'ask', 'session', 'sessionLock', 'key', 'mode', 'flags'],
  convert: ['kind', 'lock', 'takenOver', 'ask', 'mode', 'flags', 'call'],
  unlock: ['kind', 'lock', 'takenOver', 'ask', 'invalidate'],
  'master-is': ['kind', 'lock', 'master', 'takenOver'],
  appointed: ['kind', 'lock', 'counter'],
  granted: ['kind', 'lock', 'ask', 'mode', 'token', 'valid', 'sequence', 'takenOver'],
  unlocked: ['kind', 'lock', 'ask'],
} as const

type Message<Kind> = Extract<LockMessage, { readonly kind: Kind }>

/** Compact binary encodings of the most frequent lock messages between nodes, for a transport's codec. */
export const hotMessages: FixedForms<unknown> = {
  write(to, unchecked) {
    // Other messages between nodes have other kinds or fields, so no case below fits them.
    const message = unchecked as LockMessage
    switch (message.kind) {
      case 'lookup':
      case 'request':
        return writeRequest(to, message)
      case 'convert':
        to.byte(message.call === undefined ? HEAD.convert : HEAD.numberedConvert)
        to.uint(message.lock)
        to.uint(message.takenOver)
        to.uint(message.ask)
        to.uint(message.flags, flagsMax)
        to.oneOf(lockModes, message.mode)
        if (message.call !== undefined) to.uint(message.call)
        return ifOnly(message, FIELDS.convert)
      case 'unlock':
        to.byte(HEAD.unlock)
        to.uint(message.lock)
        to.uint(message.takenOver)
        to.uint(message.ask)
        to.flags(message.invalidate)
        return ifOnly(message, FIELDS.unlock)
      case 'master-is':
        to.byte(HEAD['master-is'])
        to.uint(message.lock)
        to.uint(message.master)
        to.uint(message.takenOver)
        return ifOnly(message, FIELDS['master-is'])
      case 'appointed':
        to.byte(HEAD.appointed)
        to.uint(message.lock)
        to.uint(message.counter, counterMax)
        return ifOnly(message, FIELDS.appointed)
      case 'granted':
        return writeGranted(to, message)
      case 'unlocked':
        to.byte(HEAD.unlocked)
        to.uint(message.lock)
        to.uint(message.ask)
        return ifOnly(message, FIELDS.unlocked)
      default:
        return writeOfReclaim(to, unchecked as ReclaimMessage)
    }
  },
  read(from, head): LockMessage | ReclaimMessage | undefined {
    const lock = from.uint()
    switch (head) {
      case HEAD.lookup:
        return readRequest(from, 'lookup', lock)
      case HEAD.request:
        return readRequest(from, 'request', lock)
      case HEAD.convert:
      case HEAD.numberedConvert: {
        const takenOver = from.uint()
        const ask = from.uint()
        const flags = from.uint(flagsMax)
        const convert = {
          kind: 'convert',
          lock,
          takenOver,
          ask,
          mode: from.oneOf(lockModes),
          flags,
        } as const
        return head === HEAD.convert ? convert : { ...convert, call: from.uint() }
      }
      case HEAD.unlock: {
        const takenOver = from.uint()
        const ask = from.uint()
        return { kind: 'unlock', lock, takenOver, ask, invalidate: from.flags(1) === 1 }
      }
      case HEAD['master-is']:
        return { kind: 'master-is', lock, master: from.uint(), takenOver: from.uint() }
      case HEAD.appointed:
        return { kind: 'appointed', lock, counter: from.uint(counterMax) }
      case HEAD.granted:
        return readGranted(from, lock)
      case HEAD.unlocked:
        return { kind: 'unlocked', lock, ask: from.uint() }
      default:
        return readOfReclaim(from, head, lock)
    }
  },
}

function writeRequest(to: ByteWriter, message: Message<'lookup' | 'request'>): number {
  to.byte(HEAD[message.kind])
  to.uint(message.lock)
  to.uint(message.takenOver)
  to.uint(message.ask)
  to.uint(message.session)
  to.uint(message.sessionLock)
  to.uint(message.flags, flagsMax)
  to.oneOf(lockModes, message.mode)
  to.latin1(message.key, keyLengthMax)
  return ifOnly(message, FIELDS.request)
}

function readRequest(
  from: ByteReader,
  kind: 'lookup' | 'request',
  lock: number,
): Message<'lookup' | 'request'> {
  const takenOver = from.uint()
  const ask = from.uint()
  const session = from.uint()
  const sessionLock = from.uint()
  const flags = from.uint(flagsMax)
  const mode = from.oneOf(lockModes)
  const key = from.latin1(keyLengthMax)
  if (!isKey(key)) from.refuse('shape-refused')
  return { kind, lock, takenOver, ask, session, sessionLock, key, mode, flags }
}

function writeGranted(to: ByteWriter, message: Message<'granted'>): number {
  const { token } = message
  to.byte(HEAD.granted)
  to.uint(message.lock)
  to.uint(message.ask)
  to.uint(message.sequence)
  to.uint(message.takenOver)
  to.oneOf(lockModes, message.mode)
  to.flags(message.valid, token !== undefined)
  if (token !== undefined) to.uint63(token)
  return ifOnly(message, FIELDS.granted)
}

function readGranted(from: ByteReader, lock: number): Message<'granted'> {
  const ask = from.uint()
  const sequence = from.uint()
  const takenOver = from.uint()
  const mode = from.oneOf(lockModes)
  const flags = from.flags(2)
  const valid = (flags & 1) !== 0
  const token = (flags & 2) === 0 ? undefined : from.uint63()
  return {
    kind: 'granted',
    lock,
    ask,
    mode,
    token,
    valid,
    sequence,
    takenOver,
  } as Message<'granted'>
}
