/**
 * Lets calls on untouched trees overtake the calls that wait for the lock engine, as during a long step of recovery. A call
 * overtakes none of its own session, and no request for the same name.
 */
import type { EngineCall, LockEngine } from '@holdfast/lock-engine'
import type { Instant } from '@holdfast/primitives'
import type { SessionNumber } from '../inputs.ts'

export interface OvertakingContext {
  readonly engine: LockEngine
  /** True when the node may grant, whether or not the engine is busy. */
  mayGrant(): boolean
  hasWaiting(session: SessionNumber): boolean
}

export class Overtaking {
  readonly #context: OvertakingContext
  /** How many waiting calls ask for each name. */
  readonly #wanted = new Map<string, number>()

  constructor(context: OvertakingContext) {
    this.#context = context
  }

  /** Returns false when the call has to wait. */
  tryNow(session: SessionNumber, call: EngineCall, now: Instant): boolean {
    const { engine, mayGrant, hasWaiting } = this.#context
    if (!mayGrant() || hasWaiting(session)) return false
    if (call.kind === 'request' && this.#wanted.has(keyOf(call))) return false
    return engine.overtake({ kind: 'call', session, call }, now)
  }

  /** Call this with 1 when a call begins to wait, and with -1 when it has its turn. */
  count(call: EngineCall, change: 1 | -1): void {
    if (call.kind !== 'request') return
    const key = keyOf(call)
    const count = (this.#wanted.get(key) ?? 0) + change
    if (count > 0) this.#wanted.set(key, count)
    else this.#wanted.delete(key)
  }
}

/** Two names with one key only wait for each other. The engine has not checked the call yet. */
function keyOf({ resource }: Extract<EngineCall, { readonly kind: 'request' }>): string {
  return `${resource?.space}/${resource?.name}`
}
