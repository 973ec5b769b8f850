/**
 * The former sessions that this heir continues, until the node has answered `continue` for each of them. Several broken
 * connections leave several former sessions. The heir asks for the newest one first. In two cases the heir waits before it
 * asks for the older ones:
 *
 * - The newer session had backups. Its message that it uses a backup (`took`) may still be on the way to the master. The heir
 *   could inherit the backup's partner from an older session, and the master would then free a backup that is in use. So the
 *   heir waits for the answer. After that, the masters have got all messages of the newer session.
 * - The newer session has repeated a request that an older session still has, and holds that lock. Then two locks have one
 *   number, and the newer lock is the program's. So the heir waits until that lock has come, or the answer without it. The
 *   heir refuses the older lock.
 *
 * An heir that has not asked for all sessions may have inherited a backup. Its node then answers only when the session of the
 * backup's partner has been asked, too. So the next heir must never need that answer. That is why such an heir gets no second
 * session, and does not unlock a lock that it has asked for again.
 */
import type { SentCall } from './outgoing.ts'
import type { FormerSession, MovedLock } from './session-words.ts'

/** A former session whose node has answered. */
interface Answered {
  /** The call that has asked for it. The heir asks for newer sessions first, so these have lower numbers. */
  readonly call: number
  readonly former: FormerSession
  /** True when the nodes of this session and of all newer ones have answered for all their locks. */
  readonly isKnown: boolean
}

export class FormerSessions {
  readonly #waiting = new Map<number, FormerSession>()
  readonly #answered: Answered[] = []
  /** The calls that wait for the answer to an earlier one, by their numbers. */
  readonly #unsent = new Map<number, SentCall>()
  /** The locks that must come before the next call is sent. */
  #awaited = new Set<number>()
  readonly #send: (call: SentCall) => void

  constructor(send: (call: SentCall) => void) {
    this.#send = send
  }

  /** True until the node has answered for all of them. */
  get isWaiting(): boolean {
    return this.#waiting.size > 0
  }

  /** True until the heir has asked for all of them. */
  get hasUnasked(): boolean {
    return this.#unsent.size > 0
  }

  /** `call` asks for the locks of `former`. Add the newest session first. */
  add(call: SentCall, former: FormerSession): void {
    this.#waiting.set(call.call, former)
    this.#unsent.set(call.call, call)
    this.#sendDue()
  }

  #sendDue(): void {
    for (const [number, former] of this.#waiting) {
      const call = this.#unsent.get(number)
      this.#unsent.delete(number)
      if (call !== undefined) this.#send(call)
      const { all } = this
      const isHeld = (lock: number): boolean => all.some((one) => one.holds(lock))
      this.#awaited = new Set([...former.repeated].filter(isHeld))
      if (former.hadBackups || this.#awaited.size > 0) return
    }
  }

  get all(): readonly FormerSession[] {
    return [...this.#waiting.values(), ...this.#answered.map(({ former }) => former)]
  }

  /** Takes a lock from the former session that has it. */
  take(lock: number): MovedLock | undefined {
    for (const former of this.all) {
      const moved = former.take(lock)
      if (moved === undefined) continue
      if (this.#awaited.delete(lock) && this.#awaited.size === 0) this.#sendDue()
      return moved
    }
    return undefined
  }

  /**
   * Notes the node's answer for one former session. When all have their answers, returns all of them.
   * Before that it returns none, because a lock may be on its way from one former session to the next.
   */
  answer(call: number, isKnown: boolean): readonly Answered[] {
    const former = this.#waiting.get(call)
    if (former === undefined) return []
    this.#waiting.delete(call)
    former.noteAnswered()
    this.#answered.push({ call, former, isKnown })
    this.#sendDue()
    if (this.#waiting.size > 0) return []
    const all = this.#answered.splice(0)
    // A lock that has not come may have moved to a newer session unheard, and may have died there.
    const unknown = Math.min(...all.filter((one) => !one.isKnown).map((one) => one.call))
    for (const one of all) if (one.call < unknown) one.former.doubts.onKnown()
    return all.map((one) => ({ ...one, isKnown: one.call < unknown }))
  }
}
