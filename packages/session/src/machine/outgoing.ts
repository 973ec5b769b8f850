/**
 * The calls on their way to the node, in order.
 *
 * A program may make very many calls at once. The answers to its pings would then be late, and the client
 * would take the node for dead. So at most `AHEAD_MAX` calls are sent that the node may not have read. The
 * node answers pings in order, so each answer tells which calls it has read.
 *
 * Only reading counts here: a call that waits for its lock delays no other call.
 */
import type { LockCall, PlainCall } from '../messages.ts'

/** Calls that keep their order on the way to the node. */
export type SentCall = LockCall | PlainCall

/** More calls than a fast network carries while an answer is in flight. */
export const AHEAD_MAX = 4_096
/** A ping follows each quarter, so that its answer comes before the limit is reached. */
const CALLS_PER_PING = AHEAD_MAX / 4

export class Outgoing {
  /** How many calls were sent, and how many of them the node has certainly read. */
  #sent = 0
  #read = 0
  /** How many calls were sent before the last ping. */
  #pinged = 0
  readonly #waiting: SentCall[] = []

  /** Returns true when the caller may send the call now. Otherwise `next` returns it later. */
  take(call: SentCall): boolean {
    if (this.#sent - this.#read >= AHEAD_MAX || this.#waiting.length > 0) {
      this.#waiting.push(call)
      return false
    }
    this.#sent += 1
    return true
  }

  /** Returns the waiting calls that may be sent now. */
  next(): readonly SentCall[] {
    if (this.#waiting.length === 0) return NONE
    const calls = this.#waiting.splice(0, AHEAD_MAX - (this.#sent - this.#read))
    this.#sent += calls.length
    return calls
  }

  /** Returns all waiting calls. Call this when the session ends and sends nothing after them. */
  last(): readonly SentCall[] {
    return this.#waiting.splice(0)
  }

  /**
   * True when the program should ask for no new locks. Half of the room is reserved for calls on its present
   * locks.
   */
  get isCrowded(): boolean {
    return this.#sent - this.#read >= AHEAD_MAX / 2
  }

  /** True when many calls were sent since the last ping, so that another one is due. */
  get wantsPing(): boolean {
    return this.#sent - this.#pinged >= CALLS_PER_PING
  }

  /** Notes that a ping is sent now. Give the returned number to `read` when its answer comes. */
  ping(): number {
    this.#pinged = this.#sent
    return this.#sent
  }

  /** Notes the answer to a ping. `sent` is the number that `ping` returned. */
  read(sent: number): void {
    this.#read = Math.max(this.#read, sent)
  }
}

const NONE: readonly SentCall[] = []
