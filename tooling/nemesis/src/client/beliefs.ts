import { type Lock, LockLostError } from '@holdfast/client'
import { now } from '../history/event.ts'
import type { Pen } from '../history/pen.ts'

/** How often a client asks its lock handles whether the locks are held, ms. */
const TURN_MS = 20

interface Belief {
  readonly call: number
  readonly lock: Lock
}

/** Records in the history which locks a client believes that it holds, and which losses it is notified of. */
export class Beliefs {
  readonly #client: string
  readonly #pen: Pen
  /** Planted bug: the client considers a lock held until it unlocks it. */
  readonly #isDeaf: boolean
  readonly #open = new Set<Belief>()
  #turns: readonly number[] = []

  constructor({ client, pen }: { readonly client: string; readonly pen: Pen }, isDeaf: boolean) {
    this.#client = client
    this.#pen = pen
    this.#isDeaf = isDeaf
    setInterval(() => this.#turn(), TURN_MS)
  }

  /** Starts tracking a granted lock. Call the returned function on unlock. */
  begin(belief: Belief): () => void {
    const { lock, call } = belief
    const onAbort = (): void => {
      if (!LockLostError.is(lock.signal.reason)) return
      this.#pen({ ...this.#head(call), kind: 'told-lost', turns: this.#turns })
    }
    this.#open.add(belief)
    lock.signal.addEventListener('abort', onAbort)
    return () => {
      this.#open.delete(belief)
      lock.signal.removeEventListener('abort', onAbort)
    }
  }

  /** Returns whether the client considers the lock held right now, and records that if so. */
  confirm({ lock, call }: Belief): boolean {
    // The time is read first: a lock that is still held afterwards was held at this time, too.
    const head = this.#head(call)
    const isHeld = lock.held || this.#isDeaf
    if (isHeld) this.#pen({ ...head, kind: 'held' })
    return isHeld
  }

  #turn(): void {
    for (const belief of this.#open) this.confirm(belief)
    this.#turns = [...this.#turns.slice(-1), now()]
  }

  #head(call: number): { readonly at: number; readonly client: string; readonly call: number } {
    return { at: now(), client: this.#client, call }
  }
}
