import { createLockEngine, type EngineInput, type LockEngine } from '@holdfast/lock-engine'
import type { SessionEvent } from '@holdfast/session'
import type { LockMode, LockRange } from '@holdfast/session/internal'

interface RequestSpec {
  readonly name: string
  readonly mode: LockMode
  readonly range?: LockRange
  readonly anyOrder?: boolean
  /** The session that asks. Default: the first. */
  readonly session?: number
}

/** The lock engine of a single-node cluster, driven directly. Checks the outcome of each call. */
export class SingleNodeEngine {
  /** Its clock, ms. */
  now = 0
  readonly #engine: LockEngine
  #number = 0

  /** Sessions have the numbers from 1 to `sessions`. */
  constructor(locksMax: number, sessions = 1) {
    const limits = { locksPerSessionMax: locksMax, locksMax }
    this.#engine = createLockEngine({ limits })
    const self = { id: 1, joined: 1, eligible: true, weight: 1 }
    this.#engine.install({ epoch: 1, lastActive: 0, self: self.id, members: [self], notes: [] }, 0)
    this.#engine.resume()
    this.#engine.activate(0)
    this.#engine.open(0)
    for (let session = 1; session <= sessions; session += 1) {
      this.#feed({ kind: 'session-opened', session, label: 'bench' })
    }
  }

  /** Some call must complete immediately with `outcome`; with `undefined`, none may complete. */
  request({ name, session = 1, ...asked }: RequestSpec, outcome: 'granted' | undefined): number {
    this.#number += 1
    const lock = this.#number
    const flags = { noQueue: false, useValue: false, notify: false, alone: true }
    const named = { kind: 'request', call: lock, lock, resource: { space: 'bench', name } } as const
    this.#expect(
      outcome,
      this.#feed({ kind: 'call', session, call: { ...named, ...flags, ...asked } }),
    )
    return lock
  }

  convert(lock: number, mode: LockMode): void {
    this.#number += 1
    const flags = { noQueue: false, queueFair: false, useValue: false }
    const call = { kind: 'convert', call: this.#number, lock, mode, ...flags } as const
    this.#expect('granted', this.#feed({ kind: 'call', session: 1, call }))
  }

  unlock(lock: number, outcome: 'granted' | 'unlocked', session = 1): void {
    this.#number += 1
    const call = { kind: 'unlock', call: this.#number, lock } as const
    this.#expect(outcome, this.#feed({ kind: 'call', session, call }))
  }

  /** Does what is due by now, as the driver of an engine does. */
  tick(): void {
    const due = this.#engine.deadline()
    if (due !== undefined && due <= this.now) this.#feed({ kind: 'tick' })
  }

  #feed(input: EngineInput): readonly SessionEvent[] {
    this.#engine.handle(input, this.now)
    return this.#engine.drain().flatMap((output) => (output.kind === 'event' ? [output.event] : []))
  }

  #expect(outcome: string | undefined, events: readonly SessionEvent[]): void {
    const ended = events.flatMap((event) => (event.kind === 'completion' ? [event.outcome] : []))
    if (outcome === undefined ? ended.length === 0 : ended.some((each) => each === outcome)) return
    throw new Error(`expected ${outcome ?? 'nothing'}, came ${ended.join(', ') || 'nothing'}`)
  }
}
