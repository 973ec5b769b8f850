import { clearInterval, setInterval } from '@holdfast/transport/timers'

/**
 * A client with unread responses. They are buffered in the node's memory, so they are limited per client and
 * in total. The node applies backpressure to a client that lags, and disconnects one that stops reading.
 */
export interface Reader {
  /** How many bytes wait for this client. */
  readonly queuedBytes: number
  /** How many bytes the node has ever sent to this client. */
  readonly sentBytes: number
  /** The secret of its session. */
  readonly secret?: string | undefined
  pause(): void
  resume(): void
  turnAway(reason: string): void
}

export interface UnreadLimits {
  /**
   * Maximum response bytes buffered for one client before the node stops reading from it. Default 512 KiB.
   */
  readonly clientUnreadMax: number
  /**
   * Maximum response bytes buffered for all clients. Above it, the node ends the session with the largest
   * backlog. Default: 1/16 of the heap limit, so 256 MiB with 4 GiB.
   */
  readonly allUnreadMax: number
}

/** How often the node checks the clients that are behind, in ms. */
const CHECK_MS = 50
/**
 * Timeout for a client that reads nothing, in ms. Measured by counting checks, so that a stall of the node
 * itself does not count.
 */
const STALLED_MS_MAX = 5_000

interface Behind {
  /** How many bytes may wait for this client. The node reads from it again at half of that. */
  readonly share: number
  /** How many bytes the client had read at the last check. */
  bytesRead: number
  stalledMs: number
}

export class SlowReaders {
  readonly #limits: UnreadLimits
  readonly #behind = new Map<Reader, Behind>()
  #timer: NodeJS.Timeout | undefined

  constructor(limits: UnreadLimits) {
    this.#limits = limits
  }

  /**
   * Notes that the node has sent something to a client. `readers` is the number of clients, which share the
   * memory equally.
   */
  note(reader: Reader, readers: number): void {
    const { clientUnreadMax, allUnreadMax } = this.#limits
    const share = Math.min(clientUnreadMax, allUnreadMax / readers)
    if (reader.queuedBytes <= share || this.#behind.has(reader)) return
    this.#behind.set(reader, { share, bytesRead: bytesRead(reader), stalledMs: 0 })
    this.#timer ??= setInterval(() => this.#check(), CHECK_MS).unref()
    reader.pause()
  }

  /** A client that renews its lease over a side connection is alive, and reads after its loop of calls (C9). */
  onRenewal(secret: string): void {
    for (const [reader, behind] of this.#behind) if (reader.secret === secret) behind.stalledMs = 0
  }

  forget(reader: Reader): void {
    if (!this.#behind.delete(reader) || this.#behind.size > 0) return
    clearInterval(this.#timer)
    this.#timer = undefined
  }

  #check(): void {
    this.#turnAwayLargest()
    for (const [reader, behind] of this.#behind) {
      const read = bytesRead(reader)
      behind.stalledMs = read > behind.bytesRead ? 0 : behind.stalledMs + CHECK_MS
      behind.bytesRead = read
      if (2 * reader.queuedBytes <= behind.share) {
        this.forget(reader)
        reader.resume()
      } else if (behind.stalledMs >= STALLED_MS_MAX) {
        reader.turnAway('the client does not read its answers')
      }
    }
  }

  #turnAwayLargest(): void {
    let sum = 0
    let largest: Reader | undefined
    for (const reader of this.#behind.keys()) {
      sum += reader.queuedBytes
      if (reader.queuedBytes > (largest?.queuedBytes ?? 0)) largest = reader
    }
    if (sum <= this.#limits.allUnreadMax) return
    largest?.turnAway('clients have more unread answers than the node can keep')
  }
}

function bytesRead(reader: Reader): number {
  return reader.sentBytes - reader.queuedBytes
}
