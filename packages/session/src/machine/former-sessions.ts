/**
 * The former sessions that this heir continues, until the node has answered `continue` for each of them. Several broken
 * connections leave several former sessions. The heir asks for the newest one first. In two cases the heir waits for that
 * answer before it asks for the older ones:
 *
 * - The newer session had backups. Its message that it uses a backup (`took`) may still be on the way to the master. The heir
 *   could inherit the backup's partner from an older session, and the master would then free a backup that is in use. After the
 *   answer, the masters have got all messages of the newer session.
 * - The newer session has repeated a request that an older session still has, and has got that lock. Then two locks have one
 *   number, and the newer lock is the program's. The heir refuses the older lock.
 *
 * The heir waits in no other case. The newer session may have inherited a backup, and its node then answers only when the
 * session of the backup's partner has been asked, too.
 */
import type { SentCall } from './outgoing.ts'
import type { FormerSession, MovedLock } from './session-words.ts'

/** A former session whose node has answered. */
interface Answered {
  readonly former: FormerSession
  readonly isKnown: boolean
}

export class FormerSessions {
  readonly #waiting = new Map<number, FormerSession>()
  readonly #answered: Answered[] = []
  /** The calls that wait for the answer to an earlier one, by their numbers. */
  readonly #unsent = new Map<number, SentCall>()
  readonly #send: (call: SentCall) => void

  constructor(send: (call: SentCall) => void) {
    this.#send = send
  }

  /** True until the node has answered for all of them. */
  get isWaiting(): boolean {
    return this.#waiting.size > 0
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
      if (former.hadBackups || this.#mayComeTwice(former.repeated)) return
    }
  }

  /** True when the heir still has to get one of these locks. It has made the other requests again itself. */
  #mayComeTwice(repeated: ReadonlySet<number>): boolean {
    const { all } = this
    return [...repeated].some((lock) => all.some((former) => former.has(lock)))
  }

  get all(): readonly FormerSession[] {
    return [...this.#waiting.values(), ...this.#answered.map(({ former }) => former)]
  }

  /** Takes a lock from the former session that has it. */
  take(lock: number): MovedLock | undefined {
    for (const former of this.all) {
      const moved = former.take(lock)
      if (moved !== undefined) return moved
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
    this.#answered.push({ former, isKnown })
    this.#sendDue()
    return this.#waiting.size > 0 ? [] : this.#answered.splice(0)
  }
}
