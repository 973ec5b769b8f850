/**
 * The persistent requests that a node may have granted unheard. Such a grant becomes an orphan when its session ends, and a
 * repeated request would wait for that orphan for ever. So the heir repeats a request only when it has got all locks of the
 * former session. Otherwise the request ends `unknown`.
 */
import { endedLost } from './call-ends.ts'
import type { SentCall } from './outgoing.ts'
import type { Asked, CompletionEvent, SessionOutput } from './session-words.ts'

export class Doubts {
  #calls = new WeakSet<SentCall>()
  #areLasting = false

  onSent(call: SentCall): void {
    if (call.kind === 'request' && call.persistent === true) this.#calls.add(call)
  }

  /** A leaving node has answered, and the call stays for the heir. */
  onWithdrawn(call: SentCall, { outcome }: CompletionEvent): void {
    if (outcome !== 'granted') this.#calls.delete(call)
  }

  /** An heir has ended during the move. It may have inherited a grant unheard, and no later heir asks for its locks. */
  onHeirLost(): void {
    this.#areLasting = true
  }

  /** The nodes have answered for all locks of the session. */
  onKnown(): void {
    if (!this.#areLasting) this.#calls = new WeakSet()
  }

  has(call: SentCall): boolean {
    return this.#calls.has(call)
  }

  /** How a call ends with its session. */
  ended(asked: Asked): SessionOutput {
    const lost = endedLost(asked)
    if (lost.kind !== 'completed' || !this.has(asked.call)) return lost
    return { ...lost, completion: { ...lost.completion, outcome: 'unknown' } }
  }
}
