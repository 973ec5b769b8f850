/** A fair read-write lock among the tasks of one program, for the users of a cache. */
import { setTimeout } from '@holdfast/transport/timers'
import { offAbort, onAbort } from '../base/waiting.ts'

/** How a task has entered. */
export type Access = 'shared' | 'exclusive'

interface Waiter {
  readonly wanted: Access
  admit(access: Access): void
}

export class LocalQueue {
  readonly #waiting = new Set<Waiter>()
  readonly #readerAccess: () => Access | undefined
  #readers = 0
  #isExclusive = false
  #isPaused = false

  /** `readerAccess` tells how a reader may enter now. With `undefined` no task may, before the event loop has turned. */
  constructor(readerAccess: () => Access | undefined) {
    this.#readerAccess = readerAccess
  }

  /** Enters if that needs no wait. With `anyOrder` a reader joins other readers, whoever waits. */
  tryEnter(wanted: Access, anyOrder = false): Access | undefined {
    if (anyOrder && this.#readers > 0) return this.#take('shared')
    return this.#waiting.size === 0 ? this.#tryTake(wanted) : undefined
  }

  /** Rejects with the signal's reason. */
  enter(wanted: Access, signal?: AbortSignal): Promise<Access> {
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted()
      const abort = (): void => {
        this.#waiting.delete(waiter)
        reject(signal?.reason)
        this.#admit()
      }
      const admit = (access: Access): void => {
        offAbort(signal, abort)
        resolve(access)
      }
      const waiter = { wanted, admit }
      this.#waiting.add(waiter)
      onAbort(signal, abort)
      this.#admit()
    })
  }

  /** The exclusive task becomes a reader. */
  share(): void {
    this.#readers += 1
    this.leave()
  }

  leave(): void {
    if (this.#isExclusive) this.#isExclusive = false
    else this.#readers -= 1
    this.#admit()
  }

  #admit(): void {
    for (const waiter of this.#waiting) {
      const access = this.#tryTake(waiter.wanted)
      if (access === undefined) return
      this.#waiting.delete(waiter)
      waiter.admit(access)
    }
  }

  #tryTake(wanted: Access): Access | undefined {
    if (this.#isExclusive || this.#isPaused) return undefined
    const ofReader = this.#readerAccess()
    if (ofReader === undefined) return void this.#pause()
    if (wanted === 'shared' && ofReader === 'shared') return this.#take('shared')
    return this.#readers === 0 ? this.#take('exclusive') : undefined
  }

  #take(access: Access): Access {
    if (access === 'shared') this.#readers += 1
    else this.#isExclusive = true
    return access
  }

  #pause(): void {
    this.#isPaused = true
    setTimeout(() => {
      this.#isPaused = false
      this.#admit()
    }, 1)
  }
}
