/**
 * Encodes and decodes a session's calls and events as frames, for both ends of a channel. See `docs/wire.md`
 * for the layout.
 *
 * A frame begins with the sequence number of its first item, counted from 1 in each direction, followed by
 * its items. An unexpected number means that the channel has lost or reordered frames. The session then ends,
 * because it must not continue without the lost items.
 */

import {
  ByteReader,
  createCodec,
  createItemCodec,
  FrameCutter,
  type FrameLayout,
  HEAD,
  type ItemCodec,
  readItems,
} from '@holdfast/transport/internal'
import { isSessionCall } from './checks/check-call.ts'
import { isSessionEvent } from './checks/check-event.ts'
import { fragmentsOf, listOf, Reassembler } from './frames/fragments.ts'
import { hotCallsWithOptions } from './frames/hot-options.ts'
import { hotEventsWithRanges } from './frames/hot-ranges.ts'
import type { PeerVersion } from './frames/wire-version.ts'
import type { SessionCall, SessionEvent } from './model/messages.ts'

export { PeerVersion } from './frames/wire-version.ts'

/** The largest number of calls or events in one frame. */
const ITEMS_MAX = 1_024
/** The longest reason, in characters. A longer one is cut. */
const REASON_MAX = 2_048
/** The most bytes that a frame needs besides its only item. */
const AROUND_ITEM_MAX = 32

/** Turns items into frames. */
export interface WireWriter<Item> {
  /** The frames that carry the items, in order. */
  encode(items: readonly Item[]): readonly Uint8Array[]
}

/** The items of a frame, or the reason why the frame was refused. */
export type Read<Item> =
  | { readonly ok: true; readonly items: readonly Item[] }
  | { readonly ok: false; readonly reason: string }

/** Turns frames into items. */
export interface WireReader<Item> {
  /** Takes any bytes and never throws. Close the channel after a decoding error. */
  decode(frame: Uint8Array): Read<Item>
}

/** What the frames have to fit. */
export interface WireOptions {
  /** The largest frame that the channel carries, in bytes. */
  readonly frameBytesMax: number
  /** Exchanges protocol versions with the other end. Default: the items go as they are. */
  readonly peer?: PeerVersion
}

/**
 * One codec for all sessions of the process. The channel limits the length of frames. A reason may quote
 * names, so each of its characters may take three bytes.
 */
const codec = createCodec({
  limits: { frameBytesMax: Number.MAX_SAFE_INTEGER, stringBytesMax: 3 * REASON_MAX },
})
const callCodec = createItemCodec({ codec, forms: hotCallsWithOptions, isItem: isSessionCall })
const eventCodec = createItemCodec({ codec, forms: hotEventsWithRanges, isItem: isSessionEvent })

/** Writes the frames of a client. */
export function createCallWriter(options: WireOptions): WireWriter<SessionCall> {
  return createWriter(options, callCodec, (call) => {
    const adapted = options.peer?.callFor(call) ?? call
    return adapted === call ? undefined : [adapted]
  })
}

/** Writes the frames of a node. */
export function createEventWriter(options: WireOptions): WireWriter<SessionEvent> {
  const lengthMax = options.frameBytesMax - AROUND_ITEM_MAX
  const fits = (event: SessionEvent): boolean => codec.encode(event).length <= lengthMax
  const writer = createWriter(options, eventCodec, (event) => {
    const short = bounded(event)
    const isWhole = short === event && event.kind !== 'report' && listOf(event) === undefined
    return isWhole ? undefined : fragmentsOf(short, fits)
  })
  return { encode: (events) => writer.encode(options.peer?.eventsFor(events) ?? events) }
}

/** Reads the frames of a client. */
export function createCallReader(options: WireOptions): WireReader<SessionCall> {
  return createReader(options, callCodec, (call, isPiece) => {
    options.peer?.heardCall(call)
    if (isPiece) from.refuse('shape-refused')
    return call
  })
}

/** Reads the frames of a node. */
export function createEventReader(options: WireOptions): WireReader<SessionEvent> {
  const reassembler = new Reassembler()
  return createReader(options, eventCodec, (event, isPiece) => {
    options.peer?.heardEvent(event)
    const whole = isPiece ? undefined : reassembler.end(event)
    if (isPiece ? !reassembler.add(event) : whole === undefined) from.refuse('shape-refused')
    return whole
  })
}

/** Truncates a long reason. Reasons are only informational, and have no length limit at their source. */
function bounded(event: SessionEvent): SessionEvent {
  if ('reason' in event && event.reason !== undefined && event.reason.length > REASON_MAX) {
    // A cut may leave half a character, which cannot be sent.
    return { ...event, reason: event.reason.slice(0, REASON_MAX).toWellFormed() } as SessionEvent
  }
  return event
}

/** `cut` returns the pieces that replace an item, or the changed item. */
function createWriter<Item>(
  { frameBytesMax }: WireOptions,
  items: ItemCodec<Item>,
  cut: (item: Item) => readonly Item[] | undefined,
): WireWriter<Item> {
  let next = 1
  const layout: FrameLayout<Item> = {
    frameBytesMax,
    itemsMax: ITEMS_MAX,
    begin: (to) => to.uint(next),
    write: (to, item, isPiece) => items.write(to, item, isPiece),
  }
  return {
    encode(all) {
      const frames = new FrameCutter(layout)
      const add = (item: Item, isPiece: boolean): void => {
        frames.add(item, isPiece)
        next += 1
      }
      for (const item of all) {
        const pieces = cut(item)
        if (pieces === undefined) add(item, false)
        else for (const [at, piece] of pieces.entries()) add(piece, at < pieces.length - 1)
      }
      return frames.end()
    },
  }
}

const from = new ByteReader()

/**
 * `join` returns the item that a piece completes. `undefined` when more pieces have to come, or when the
 * piece belongs to no item.
 */
function createReader<Item>(
  { frameBytesMax }: WireOptions,
  items: ItemCodec<Item>,
  join: (item: Item, isPiece: boolean) => Item | undefined,
): WireReader<Item> {
  let next = 1
  return {
    decode(frame) {
      from.open(frame)
      if (frame.length > frameBytesMax) from.refuse('frame-too-large')
      const first = from.uint()
      const read: Item[] = []
      const count = readItems(from, ITEMS_MAX, (head) => {
        const item = items.read(from, head)
        const whole = item === undefined ? undefined : join(item, head === HEAD.other)
        if (whole !== undefined) read.push(whole)
      })
      if (count === 0) from.refuse('empty')
      if (from.fault !== undefined) return { ok: false, reason: `bad frame: ${from.fault}` }
      if (first !== next) return { ok: false, reason: `frame ${first} came where ${next} was due` }
      next += count
      return { ok: true, items: read }
    },
  }
}
