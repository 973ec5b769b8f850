/**
 * Calls on locks that have just come from a former session. They wait until all locks have come, because a lock must
 * not be unlocked before the locks below it are here.
 */
import type { LockCall } from '../messages.ts'
import type { AskedOfLock } from './session-words.ts'

export class EarlyCalls {
  /** Locks that came from former sessions, and new locks below them. */
  readonly fresh: Set<number> = new Set()
  /** The calls `continue` for sessions that have ended already. Their nodes may still offer locks until the answer. */
  readonly awaited: Set<number> = new Set()
  #calls: AskedOfLock[] = []

  /** True when the call has to wait. */
  holdsBack(asked: AskedOfLock): boolean {
    if (!this.#isEarly(asked.call)) return false
    this.#calls.push(asked)
    // A later call on a new lock must not pass its request.
    this.fresh.add(asked.call.lock)
    return true
  }

  #isEarly(call: LockCall): boolean {
    if (this.fresh.size === 0) return false
    const parent = 'parent' in call ? call.parent : undefined
    return this.fresh.has(call.lock) || (parent !== undefined && this.fresh.has(parent))
  }

  /** All locks have come. Returns the calls in the order in which the program made them. */
  takeAll(): readonly AskedOfLock[] {
    const calls = this.#calls.sort((a, b) => a.call.call - b.call.call)
    this.#calls = []
    this.fresh.clear()
    return calls
  }
}
