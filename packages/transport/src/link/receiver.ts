import type { Instant, Millis } from '@holdfast/primitives'
import { Fifo } from '@holdfast/primitives/internal'
import type { LinkLimits, LinkSegment, Sequenced } from './link.ts'

/** After this many consumed messages, the acknowledgement is sent without delay. */
const OWED_MAX = 64

/**
 * The receiving half of a link.
 *
 * `ready` has the messages from `consumed + 1` on, without a gap. `early` has messages after a gap. Together
 * they never have more messages than the window. The receiver drops a message beyond `consumed + windowMax`,
 * and the sender repeats it.
 */
export class Receiver {
  readonly #limits: LinkLimits
  readonly #ready = new Fifo<Sequenced>()
  readonly #early = new Map<number, Sequenced>()
  #consumed = 0
  #acknowledgedUpTo = 0
  #acknowledgeAt: Instant | undefined
  /** The instant of the last input, so that `consume` needs none. */
  now: Instant = 0

  constructor(limits: LinkLimits) {
    this.#limits = limits
  }

  /** Takes the messages of a checked segment. */
  take({ first, messages }: LinkSegment): void {
    const last = Math.min(first + messages.length - 1, this.#consumed + this.#limits.windowMax)
    for (let number = Math.max(first, this.#next); number <= last; number += 1) {
      const item = messages[number - first] as Sequenced
      if (number === this.#next) this.#append(item)
      else this.#early.set(number, item)
    }
    for (let item = this.#early.get(this.#next); item; item = this.#early.get(this.#next))
      this.#append(item)
    // The sender retransmits a consumed message only when an acknowledgement was lost.
    if (messages.length > 0 && first <= this.#consumed) this.#scheduleAck(this.#limits.ackDelayMs)
  }

  /** The number of the first message that is missing. */
  get #next(): number {
    return this.#consumed + this.#ready.length + 1
  }

  #append(item: Sequenced): void {
    if (this.#early.size > 0) this.#early.delete(this.#next)
    this.#ready.push(item)
  }

  #scheduleAck(inMs: Millis): void {
    const at = this.now + inMs
    if (this.#acknowledgeAt === undefined || at < this.#acknowledgeAt) this.#acknowledgeAt = at
  }

  peek(): Sequenced | undefined {
    return this.#ready.first
  }

  consume(): void {
    if (this.#ready.length === 0) return
    this.#ready.drop(1)
    this.#consumed += 1
    // An acknowledgement may wait to be piggybacked, but must not hold up a busy sender.
    const owedMax = Math.min(OWED_MAX, Math.floor(this.#limits.windowMax / 2))
    const isUrgent = this.#consumed - this.#acknowledgedUpTo >= owedMax
    this.#scheduleAck(isUrgent ? 0 : this.#limits.ackDelayMs)
  }

  /** The number to acknowledge. The call also settles the acknowledgement that is due. */
  acknowledge(): number {
    this.#acknowledgeAt = undefined
    this.#acknowledgedUpTo = this.#consumed
    return this.#consumed
  }

  /** The instant at which the acknowledgement must be sent. */
  deadline(): Instant | undefined {
    return this.#acknowledgeAt
  }

  /** How many messages wait to be consumed: never more than the window. */
  get held(): number {
    return this.#ready.length + this.#early.size
  }
}
