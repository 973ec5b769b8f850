/**
 * Holds back a replay until every member has dropped the session's earlier routes (P3 in `../routes/routes.ts`).
 * Only its beginning passes: the lockspaces, and the list of locks, which the engine merely notes.
 */
import type { EngineCall, EngineInput } from '@holdfast/lock-engine'
import type { SessionNumber } from '../model/inputs.ts'
import type { GiveUp, OrphanRevoked } from './revocations.ts'

export type RouteInput = Extract<
  EngineInput,
  { readonly kind: 'reclaim' | 'reclaims-end' | 'session-replaced' }
>

/** A call for the lock engine. Without a `call` it stands for the end of the session. */
export interface WaitingCall {
  readonly session: SessionNumber
  readonly call: EngineCall | GiveUp | OrphanRevoked | RouteInput | undefined
}

export class ReplayGate {
  readonly #pass: (waiting: WaitingCall) => void
  readonly #held = new Map<SessionNumber, WaitingCall[]>()

  constructor(pass: (waiting: WaitingCall) => void) {
    this.#pass = pass
  }

  isClosed(session: SessionNumber): boolean {
    return this.#held.size > 0 && this.#held.has(session)
  }

  close(session: SessionNumber): void {
    this.#held.set(session, [])
  }

  open(session: SessionNumber): void {
    for (const waiting of this.#held.get(session) ?? []) this.#pass(waiting)
    this.#held.delete(session)
  }

  /** The end of a route discards what it has replayed in vain. */
  put(waiting: WaitingCall): void {
    const { session, call } = waiting
    if (call === undefined || call.kind === 'session-replaced') this.#held.delete(session)
    const held = this.#held.get(session)
    const isListing =
      call?.kind === 'reclaim' || (call?.kind === 'open-space' && call.again === true)
    if (held === undefined || (isListing && held.length === 0)) this.#pass(waiting)
    else held.push(waiting)
  }
}
