import { type Lock, LockLostError } from '@holdfast/client'
import { now } from '../history/event.ts'
import type { HistoryWriter } from '../history/history-writer.ts'

/** How often a client asks its lock handles whether the locks are held, ms. */
const TURN_MS = 20

interface TrackedLock {
  readonly call: number
  readonly lock: Lock
}

/** Records in the history which locks a client believes that it holds, and which losses it is notified of. */
export class HeldLockRecorder {
  readonly #client: string
  readonly #writeEvent: HistoryWriter
  /** Planted bug: the client considers a lock held until it unlocks it. */
  readonly #ignoresLoss: boolean
  readonly #open = new Set<TrackedLock>()
  #turns: readonly number[] = []

  constructor(
    { client, writeEvent }: { readonly client: string; readonly writeEvent: HistoryWriter },
    isDeaf: boolean,
  ) {
    this.#client = client
    this.#writeEvent = writeEvent
    this.#ignoresLoss = isDeaf
    setInterval(() => this.#turn(), TURN_MS)
  }

  /** Starts tracking a granted lock. Call the returned function on unlock. */
  begin(tracked: TrackedLock): () => void {
    const { lock, call } = tracked
    const onAbort = (): void => {
      if (!LockLostError.is(lock.signal.reason)) return
      this.#writeEvent({ ...this.#head(call), kind: 'told-lost', turns: this.#turns })
    }
    this.#open.add(tracked)
    lock.signal.addEventListener('abort', onAbort)
    return () => {
      this.#open.delete(tracked)
      lock.signal.removeEventListener('abort', onAbort)
    }
  }

  /** Returns whether the client considers the lock held right now, and records that if so. */
  confirm({ lock, call }: TrackedLock): boolean {
    // The time is read first: a lock that is still held afterwards was held at this time, too.
    const head = this.#head(call)
    const isHeld = lock.held || this.#ignoresLoss
    if (isHeld) this.#writeEvent({ ...head, kind: 'held' })
    return isHeld
  }

  #turn(): void {
    for (const tracked of this.#open) this.confirm(tracked)
    this.#turns = [...this.#turns.slice(-1), now()]
  }

  #head(call: number): { readonly at: number; readonly client: string; readonly call: number } {
    return { at: now(), client: this.#client, call }
  }
}
