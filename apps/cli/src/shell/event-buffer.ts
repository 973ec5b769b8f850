import {
  type Heard as AnyHeard,
  type Subject,
  writeSubject,
} from '@holdfast/lock-engine/internal/script'
import { after } from '../io/timer.ts'
import type { ShellEvent } from './event-syntax.ts'

export type Received = AnyHeard<ShellEvent>

/** How many events the buffer holds for a script. The oldest goes first. */
const EVENTS_MAX = 10_000

/** The events of all sessions, in order, until a step takes them. */
export class EventBuffer {
  #events: Received[] = []
  readonly #listeners = new Set<() => void>()

  add(received: Received): void {
    this.#events.push(received)
    if (this.#events.length > EVENTS_MAX) this.#events.shift()
    for (const listener of [...this.#listeners]) listener()
  }

  /** Takes the oldest event of that subject and stream. `undefined` when none came in time. */
  next(of: Subject, stream: string, limit: ListenLimit): Promise<Received | undefined> {
    return this.#listen(() => this.#take(of, stream), limit)
  }

  /** The events not yet consumed. */
  get untaken(): readonly Received[] {
    return this.#events
  }

  /** Finds an event of the subject, or of any subject. Waits for one if there is none. Does not take it. */
  any(of: Subject | undefined, limit: ListenLimit): Promise<Received | undefined> {
    const isMeant = (received: Received): boolean => of === undefined || isSame(received.of, of)
    return this.#listen(() => this.#events.find(isMeant), limit)
  }

  /** Drops the events of an earlier lock whose name a new lock has now. */
  forget(of: Subject): void {
    this.#events = this.#events.filter((received) => !isSame(received.of, of))
  }

  #take(of: Subject, stream: string): Received | undefined {
    const at = this.#events.findIndex(
      (received) => isSame(received.of, of) && received.stream === stream,
    )
    return at < 0 ? undefined : this.#events.splice(at, 1)[0]
  }

  #listen(
    find: () => Received | undefined,
    { ms, signal }: ListenLimit,
  ): Promise<Received | undefined> {
    const there = find()
    if (there !== undefined) return Promise.resolve(there)
    return new Promise((resolve, reject) => {
      const stop = (): void => {
        stopWaiting()
        this.#listeners.delete(check)
        signal.removeEventListener('abort', abort)
      }
      const check = (): void => {
        const found = find()
        if (found === undefined) return
        stop()
        resolve(found)
      }
      const abort = (): void => {
        stop()
        reject(signal.reason)
      }
      const stopWaiting = after(ms, () => {
        stop()
        resolve(undefined)
      })
      this.#listeners.add(check)
      if (signal.aborted) abort()
      else signal.addEventListener('abort', abort, { once: true })
    })
  }
}

export interface ListenLimit {
  readonly ms: number
  readonly signal: AbortSignal
}

function isSame(a: Subject, b: Subject): boolean {
  return writeSubject(a) === writeSubject(b)
}
