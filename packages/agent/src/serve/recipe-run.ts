/**
 * One call of a recipe, which the program sees as an ordinary lock.
 *
 * Invariant: a recipe frees its locks only when `lend` has resolved. After a grant that takes the program's unlock,
 * the gate's `release`, or the end of the session, whose `close` passes the gate, too. So A3 covers recipes.
 */
import { type Lock, LockLostError } from '@holdfast/client'
import type { Session, TaskLock } from '@holdfast/client/internal'
import { failureOf } from '../lines/call-result.ts'
import type { CallResult } from '../lines/types.ts'
import type { AgentInput, OpenCall, ProgramLock } from '../rules/types.ts'
import type { LoanEnd, RecipeResult } from './recipes.ts'

export type Emit = (input: AgentInput<never>) => void

const LEAVING: CallResult = { outcome: 'refused', code: 'leaving', reason: 'the node leaves' }

export class RecipeRun {
  /** The locks on which the program may rely. */
  locks: readonly Lock[] = []
  readonly #session: Session
  readonly #lock: ProgramLock | undefined
  readonly #emit: Emit
  readonly #stop = new AbortController()
  readonly #returned = Promise.withResolvers<LoanEnd>()
  /** The call that waits for the recipe: the first one, and later the unlock. */
  #open: OpenCall | undefined
  #hasGranted = false

  constructor(session: Session, first: OpenCall, emit: Emit) {
    this.#session = session
    this.#lock = first.lock
    this.#open = first
    this.#emit = emit
  }

  get signal(): AbortSignal {
    return this.#stop.signal
  }

  /** See `RecipeContext`. */
  lend(locks: readonly Lock[], token: bigint | undefined = locks[0]?.token): Promise<LoanEnd> {
    const problem = this.#problemWith(locks)
    if (problem !== undefined) this.withdraw(problem)
    if (this.signal.aborted) return this.#returned.promise
    this.locks = locks
    this.#hasGranted = true
    // A signal aborts synchronously, so the gate knows of the loss before the session's `give-up`.
    for (const { signal } of locks)
      signal.addEventListener('abort', () => this.#onLost(signal.reason))
    this.complete({ outcome: 'granted', mode: locks[0]?.mode, token: token?.toString() })
    return this.#returned.promise
  }

  #problemWith(locks: readonly Lock[]): CallResult | undefined {
    const lost = locks.find(({ signal }) => signal.aborted)
    if (lost !== undefined) return failureOf(lost.signal.reason)
    // A2: the program's deadline rests on one session, but the client may have opened the next one.
    return locks.every(({ handle }: TaskLock) => handle?.home === this.#session)
      ? undefined
      : LEAVING
  }

  #onLost(error: unknown): void {
    // A signal also aborts at the recipe's own unlock.
    if (!LockLostError.is(error) || this.#lock === undefined || this.locks.length === 0) return
    const { reason, message } = error
    const numbers = this.locks.flatMap(({ handle }: TaskLock) => handle?.number ?? [])
    this.locks = []
    this.#emit({ kind: 'lost', lock: this.#lock, why: { reason, detail: message }, numbers })
  }

  /** Takes the program's unlock or cancel. */
  take(open: OpenCall, lock: ProgramLock): void {
    const { kind, params } = open.line
    if (this.locks.length === 0) {
      const result = { outcome: kind === 'cancel' ? 'cancelled' : 'unlocked' } as const
      this.withdraw(result)
      this.#emit({ kind: 'completed', open, result })
    } else if (kind === 'cancel')
      this.#emit({ kind: 'completed', open, result: { outcome: 'nothing-to-cancel' } })
    else {
      this.locks = []
      this.#open = open
      if (params['unused'] === true) this.#returned.resolve('unused')
      else this.#returned.resolve(params['done'] === true ? 'done' : 'failed')
      this.#emit({ kind: 'unlocked', lock })
    }
  }

  /** Ends the recipe's function as a failure. A run that the program has got keeps its marker. */
  release(): void {
    this.#returned.resolve(this.#hasGranted ? 'failed' : 'unused')
  }

  /** Ends the recipe with all its waits. The program must not rely on its locks. */
  withdraw(result: CallResult): void {
    this.#stop.abort()
    this.release()
    this.complete(result)
  }

  /** Ends the call that waits, if any. */
  complete({ holders = [], ...result }: RecipeResult): void {
    const open = this.#open
    if (open === undefined) return
    this.#open = undefined
    for (const holder of holders) this.#emit({ kind: 'holder', call: open.line.call, ...holder })
    this.#emit({ kind: 'completed', open, result })
  }
}
