/**
 * Runs the blocking callbacks of one lock, in the order of their notices.
 *
 * Invariant: the program sees a grant before the notices that follow it. A grant reaches the program through any
 * number of promises, so a notice in the same turn of the event loop waits for the next turn.
 */
import type { LockMode, LockRange } from '@holdfast/session/internal'
import { setImmediate } from '@holdfast/transport/timers'
import { inContext, runCallbackSafely } from '../base/callbacks.ts'
import { LockLostError, LockUnlockedError } from '../base/errors.ts'
import type { Session } from '../session/session.ts'

/** The arguments of a blocking callback. */
export type Notice = readonly [wanted: LockMode, range?: LockRange]
type Callback = (...notice: Notice) => unknown

interface Owner {
  readonly home: Session
  readonly isUnlocked: boolean
}

export class BlockingNotices {
  readonly #lock: Owner
  /** Maps each callback to a copy bound to the async context in which it was registered. */
  readonly #callbacks = new Map<Callback, (wanted: Notice) => unknown>()
  readonly #due: (readonly [Callback, Notice])[] = []
  #grantTurn: number | undefined
  #call: Promise<unknown> | undefined

  constructor(lock: Owner) {
    this.#lock = lock
  }

  /** `wanted` is what the lock blocks already. Returns a function that removes the callback. */
  add(callback: Callback, wanted: Notice | undefined): () => void {
    this.#callbacks.set(
      callback,
      inContext((notice) => callback(...notice)),
    )
    // A wrapper may register the callback before it passes the grant on.
    this.onGrant()
    if (wanted !== undefined) this.#notify(callback, wanted)
    return () => void this.#callbacks.delete(callback)
  }

  onGrant(): void {
    this.#grantTurn = this.#lock.home.turn()
  }

  /** For a granted call that has more to wait for before it returns. */
  holdUntil(call: Promise<unknown>): void {
    const end = (): void => {
      if (this.#call === call) this.#call = undefined
      this.onGrant()
    }
    this.#call = call
    call.then(end, end)
  }

  onNotice(wanted: Notice): void {
    for (const callback of [...this.#callbacks.keys()]) this.#notify(callback, wanted)
  }

  clear(): void {
    this.#callbacks.clear()
  }

  #notify(callback: Callback, wanted: Notice): void {
    const mustWait = this.#due.length > 0 || this.#call || this.#lock.home.isTurn(this.#grantTurn)
    if (!mustWait) this.#run(callback, wanted)
    else if (this.#due.push([callback, wanted]) === 1) this.#runDueLater()
  }

  #runDueLater(): void {
    setImmediate(() => {
      const again = (): void => this.#runDueLater()
      if (this.#call !== undefined) return void this.#call.then(again, again)
      for (const [callback, wanted] of this.#due.splice(0)) this.#run(callback, wanted)
    })
  }

  #run(callback: Callback, wanted: Notice): void {
    if (this.#lock.isUnlocked) return
    runLockCallback(this.#lock, () => this.#callbacks.get(callback)?.(wanted))
  }
}

/** A callback may fail because the lock was lost or unlocked meanwhile. That is no error of the callback. */
export function runLockCallback(lock: { readonly home: Session }, callback: () => unknown): void {
  runCallbackSafely(callback, (error) => {
    if (LockLostError.find(error) !== undefined || LockUnlockedError.is(error)) return
    lock.home.host.onCallbackError(error)
  })
}
