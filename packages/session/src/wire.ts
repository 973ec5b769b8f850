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
  type ByteWriter,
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
import { fragmentsOf, Reassembler } from './frames/fragments.ts'
import { hotCalls } from './frames/hot-calls.ts'
import { hotEvents } from './frames/hot-events.ts'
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
const callCodec = createItemCodec({ codec, forms: hotCalls, isItem: isSessionCall })
const eventCodec = createItemCodec({ codec, forms: hotEvents, isItem: isSessionEvent })

/** Writes the frames of a client. */
export function createCallWriter(options: WireOptions): WireWriter<SessionCall> {
  const writer = new ItemWriter(options, callCodec)
  return {
    encode(calls) {
      const frames = new FrameCutter(writer)
      for (const call of calls) {
        const isLockCall = call.kind === 'request' || call.kind === 'unlock'
        frames.add(isLockCall ? call : (options.peer?.callFor(call) ?? call))
        writer.next += 1
      }
      return frames.end()
    },
  }
}

/** Writes the frames of a node. */
export function createEventWriter(options: WireOptions): WireWriter<SessionEvent> {
  const lengthMax = options.frameBytesMax - AROUND_ITEM_MAX
  const fits = (event: SessionEvent): boolean => codec.encode(event).length <= lengthMax
  const writer = new ItemWriter(options, eventCodec)
  return {
    encode(events) {
      const frames = new FrameCutter(writer)
      for (const event of options.peer?.eventsFor(events) ?? events) {
        const pieces = mayBeLong(event) ? fragmentsOf(bounded(event), fits) : [event]
        for (let at = 0; at < pieces.length; at += 1) {
          frames.add(pieces[at] as SessionEvent, at < pieces.length - 1)
          writer.next += 1
        }
      }
      return frames.end()
    },
  }
}

/** Reads the frames of a client. */
export function createCallReader(options: WireOptions): WireReader<SessionCall> {
  return createReader(options, callCodec, (calls) => {
    for (const call of calls)
      if (call.kind !== 'request' && call.kind !== 'unlock') options.peer?.heardCall(call)
  })
}

/** Reads the frames of a node. */
export function createEventReader(options: WireOptions): WireReader<SessionEvent> {
  const onItems = (events: readonly SessionEvent[]): void => {
    for (const event of events) if (event.kind !== 'completion') options.peer?.heardEvent(event)
  }
  return createReader(options, eventCodec, onItems, new Reassembler())
}

function mayBeLong(event: SessionEvent): boolean {
  if (event.kind === 'completion') return event.also !== undefined || event.reason !== undefined
  return event.kind === 'report' || 'reason' in event
}

/** Truncates a long reason. Reasons are only informational, and have no length limit at their source. */
function bounded(event: SessionEvent): SessionEvent {
  if ('reason' in event && event.reason !== undefined && event.reason.length > REASON_MAX) {
    // A cut may leave half a character, which cannot be sent.
    return { ...event, reason: event.reason.slice(0, REASON_MAX).toWellFormed() } as SessionEvent
  }
  return event
}

/** The layout of a session's frames in one direction. */
class ItemWriter<Item> implements FrameLayout<Item> {
  readonly frameBytesMax: number
  readonly itemsMax = ITEMS_MAX
  readonly write: ItemCodec<Item>['write']
  /** The sequence number of the next item. */
  next = 1

  constructor({ frameBytesMax }: WireOptions, items: ItemCodec<Item>) {
    this.frameBytesMax = frameBytesMax
    this.write = items.write
  }

  begin(to: ByteWriter): void {
    to.uint(this.next)
  }
}

const from = new ByteReader()

interface Fragments<Item> {
  readonly first: Item | undefined
  add(piece: Item): boolean
  end(piece: Item): Item | undefined
}

/** `onItems` also gets the items before an error, because they may show that the peer is too old. */
function createReader<Item>(
  { frameBytesMax }: WireOptions,
  items: ItemCodec<Item>,
  onItems: (items: readonly Item[]) => void,
  fragments?: Fragments<Item>,
): WireReader<Item> {
  let next = 1
  const take = (head: number, read: Item[]): void => {
    const item = items.read(from, head)
    const isPiece = head === HEAD.other
    if (item === undefined || (isPiece && fragments?.add(item) === true)) return
    const whole = fragments?.first === undefined ? item : fragments.end(item)
    if (isPiece || whole === undefined) from.refuse('shape-refused')
    else read.push(whole)
  }
  return {
    decode(frame) {
      from.open(frame)
      if (frame.length > frameBytesMax) from.refuse('frame-too-large')
      const first = from.uint()
      const read: Item[] = []
      const count = readItems(from, ITEMS_MAX, take, read)
      onItems(read)
      if (count === 0) from.refuse('empty')
      if (from.fault !== undefined) return { ok: false, reason: `bad frame: ${from.fault}` }
      if (first !== next) return { ok: false, reason: `frame ${first} came where ${next} was due` }
      next += count
      return { ok: true, items: read }
    },
  }
}
