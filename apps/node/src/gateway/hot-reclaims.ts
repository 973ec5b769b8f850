/**
 * Compact binary encodings of the messages that reclaim a plain lock. `hot-messages.ts` explains the
 * notation.
 *
 *     11 reclaim     lock takenOver ask session sessionLock flags heldMs known (uint each), mode,
 *                    key, route id (latin1), route number (uint),
 *                    which of token (uint63) and the directory's takenOver (uint) follow (flags)
 *     12 reclaim-at  lock master takenOver (uint)
 *     13 reclaimed   lock takenOver sequence (uint), mode,
 *                    valid and whether a token follows (flags), token (uint63)
 */
import { type EngineOutput, lockModes } from '@holdfast/lock-engine'
import { flagsMax, isKey, keyLengthMax } from '@holdfast/lock-engine/internal'
import type { Draft } from '@holdfast/primitives/internal'
import { type ByteReader, type ByteWriter, ifOnly } from '@holdfast/transport/internal'

const HEAD = { reclaim: 11, 'reclaim-at': 12, reclaimed: 13 } as const
const ID_LENGTH_MAX = 64
const FIELDS = {
  reclaim: ['kind', 'record', 'takenOver'],
  record: [
    'kind',
    'lock',
    'takenOver',
    'ask',
    'session',
    'sessionLock',
    'flags',
    'heldMs',
    'known',
    'granted',
    'key',
    'route',
    'token',
  ],
  route: ['id', 'number'],
  'reclaim-at': ['kind', 'lock', 'master', 'takenOver'],
  reclaimed: ['kind', 'lock', 'takenOver', 'held'],
  held: ['mode', 'token', 'valid', 'sequence'],
} as const

type Message<Kind> = Extract<
  Extract<EngineOutput, { readonly kind: 'send' }>['message'],
  { readonly kind: Kind }
>
export type ReclaimMessage = Message<keyof typeof HEAD>

/** As `FixedForms.write`. */
export function writeOfReclaim(to: ByteWriter, message: ReclaimMessage): number {
  if (message.kind === 'reclaim') return writeReclaim(to, message)
  if (message.kind === 'reclaimed') return writeReclaimed(to, message)
  if (message.kind !== 'reclaim-at') return 0
  to.byte(HEAD['reclaim-at'])
  for (const number of [message.lock, message.master, message.takenOver]) to.uint(number)
  return ifOnly(message, FIELDS['reclaim-at'])
}

export function readOfReclaim(
  from: ByteReader,
  head: number,
  lock: number,
): ReclaimMessage | undefined {
  if (head === HEAD.reclaim) return readReclaim(from, lock)
  if (head === HEAD.reclaimed) return readReclaimed(from, lock)
  if (head !== HEAD['reclaim-at']) return undefined
  return { kind: 'reclaim-at', lock, master: from.uint(), takenOver: from.uint() }
}

function writeReclaim(to: ByteWriter, message: Message<'reclaim'>): number {
  const { record, takenOver } = message
  const { granted, heldMs, route, token } = record
  if (granted === undefined || heldMs === undefined || route === undefined) return 0
  if (ifOnly(record, FIELDS.record) === 0 || ifOnly(route, FIELDS.route) === 0) return 0
  to.byte(HEAD.reclaim)
  for (const number of [
    record.lock,
    record.takenOver,
    record.ask,
    record.session,
    record.sessionLock,
  ])
    to.uint(number)
  to.uint(record.flags, flagsMax)
  to.uint(heldMs)
  to.uint(record.known)
  to.oneOf(lockModes, granted)
  to.latin1(record.key, keyLengthMax)
  to.latin1(route.id, ID_LENGTH_MAX)
  to.uint(route.number)
  to.flags(token !== undefined, takenOver !== undefined)
  if (token !== undefined) to.uint63(token)
  if (takenOver !== undefined) to.uint(takenOver)
  return ifOnly(message, FIELDS.reclaim)
}

function readReclaim(from: ByteReader, lock: number): Message<'reclaim'> {
  const record: Draft<Message<'reclaim'>['record']> = {
    kind: 'lock',
    lock,
    takenOver: from.uint(),
    ask: from.uint(),
    session: from.uint(),
    sessionLock: from.uint(),
    flags: from.uint(flagsMax),
    heldMs: from.uint(),
    known: from.uint(),
    granted: from.oneOf(lockModes),
    key: from.latin1(keyLengthMax),
    route: { id: from.latin1(ID_LENGTH_MAX), number: from.uint() },
  }
  if (!isKey(record.key)) from.refuse('shape-refused')
  const flags = from.flags(2)
  if ((flags & 1) !== 0) record.token = from.uint63()
  return (flags & 2) === 0
    ? { kind: 'reclaim', record }
    : { kind: 'reclaim', record, takenOver: from.uint() }
}

function writeReclaimed(to: ByteWriter, message: Message<'reclaimed'>): number {
  const { lock, takenOver, held } = message
  if (held === undefined || ifOnly(held, FIELDS.held) === 0) return 0
  to.byte(HEAD.reclaimed)
  for (const number of [lock, takenOver, held.sequence]) to.uint(number)
  to.oneOf(lockModes, held.mode)
  to.flags(held.valid, held.token !== undefined)
  if (held.token !== undefined) to.uint63(held.token)
  return ifOnly(message, FIELDS.reclaimed)
}

function readReclaimed(from: ByteReader, lock: number): Message<'reclaimed'> {
  const [takenOver, sequence, mode, flags] = [
    from.uint(),
    from.uint(),
    from.oneOf(lockModes),
    from.flags(2),
  ]
  const valid = (flags & 1) !== 0
  const held =
    (flags & 2) === 0 ? { mode, valid, sequence } : { mode, token: from.uint63(), valid, sequence }
  return { kind: 'reclaimed', lock, takenOver, held }
}
