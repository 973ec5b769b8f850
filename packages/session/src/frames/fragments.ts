/**
 * Fragmentation of long events. Two lists may exceed a frame: the locks of a report, and `also` of a
 * completion. The node sends such an event in fragments, each an event with part of the list, and the
 * receiver reassembles them before delivery.
 */
import type { SessionEvent } from '../model/messages.ts'

/** The most list entries in one fragment. */
const FRAGMENT_MAX = { report: 64, completion: 1_024 } as const
/** The largest number of list entries in a whole event. An unlock may end all locks of a session. */
const WHOLE_MAX = { report: 65_536, completion: 1_000_000 } as const

/** Splits the event into fragments that fit, in order. An event that fits is returned as it is. */
export function fragmentsOf(
  event: SessionEvent,
  fits: (event: SessionEvent) => boolean,
): readonly SessionEvent[] {
  const list = listOf(event) ?? []
  if (list.length <= 1) return [shortened(event, fits)]
  const max = event.kind === 'report' ? FRAGMENT_MAX.report : FRAGMENT_MAX.completion
  if (list.length <= max && fits(event)) return [event]
  const half = Math.ceil(list.length / 2)
  return [
    ...fragmentsOf(withList(event, list.slice(0, half)), fits),
    ...fragmentsOf(withList(event, list.slice(half)), fits),
  ]
}

/**
 * An oversized event would close the connection, and every later one on which the client retries its call. So
 * a single lock's report has its `blockedBy` and `blocks` truncated. Any other oversized report becomes a
 * refusal.
 */
function shortened(event: SessionEvent, fits: (event: SessionEvent) => boolean): SessionEvent {
  if (event.kind !== 'report' || fits(event)) return event
  const [lock] = event.locks ?? []
  const { blockedBy = [], blocks = [] } = lock ?? {}
  if (blockedBy.length + blocks.length === 0)
    return { kind: 'refused', call: event.call, reason: 'the answer is longer than a frame' }
  const shorter =
    blockedBy.length > blocks.length
      ? { blockedBy: blockedBy.slice(0, blockedBy.length >> 1), moreBlockedBy: true }
      : { blocks: blocks.slice(0, blocks.length >> 1), moreBlocks: true }
  return shortened(withList(event, [{ ...lock, ...shorter }]), fits)
}

/** Reassembles fragmented events, one at a time. */
export class Reassembler {
  /** The first fragment of the event that is incomplete. Only the reassembler changes it. */
  first: SessionEvent | undefined
  #list: unknown[] = []

  /** Adds a fragment other than the last. Returns false when it belongs to no event. */
  add(piece: SessionEvent): boolean {
    const list = listOf(piece)
    if (list === undefined || !this.#continues(piece)) return false
    this.first ??= piece
    for (const item of list) this.#list.push(item)
    return this.#list.length <= (piece.kind === 'report' ? WHOLE_MAX.report : WHOLE_MAX.completion)
  }

  /**
   * The whole event that ends with this fragment. `undefined` when it does not belong to the earlier ones.
   */
  end(piece: SessionEvent): SessionEvent | undefined {
    const first = this.first
    if (first === undefined) return piece
    if (!this.#continues(piece)) return undefined
    const whole = withList(piece, [...this.#list, ...(listOf(piece) ?? [])])
    this.first = undefined
    this.#list = []
    return whole
  }

  #continues({ kind, ...piece }: SessionEvent): boolean {
    if (this.first === undefined) return true
    if (this.first.kind !== kind || !('call' in piece)) return false
    return 'call' in this.first && this.first.call === piece.call
  }
}

/** The list of an event that may be longer than a frame. */
function listOf(event: SessionEvent): readonly unknown[] | undefined {
  if (event.kind === 'report') return event.locks
  if (event.kind === 'completion') return event.also
  return undefined
}

function withList(event: SessionEvent, list: readonly unknown[]): SessionEvent {
  const field = event.kind === 'report' ? 'locks' : 'also'
  return { ...event, [field]: list } as SessionEvent
}
