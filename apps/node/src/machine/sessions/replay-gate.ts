/**
 * Holds back a replay until every member has dropped the session's earlier routes (P3 in recovery's `routes.ts`).
 * Only its beginning passes: the lockspaces, and the list of locks, which the engine merely notes.
 */
import type { EngineInput } from '@holdfast/lock-engine'
import type { EngineCall } from '@holdfast/lock-engine/internal'
import { Fifo } from '@holdfast/primitives/internal'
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
  readonly #held = new Map<
    SessionNumber,
    { readonly calls: Fifo<WaitingCall>; isDraining: boolean }
  >()

  constructor(pass: (waiting: WaitingCall) => void) {
    this.#pass = pass
  }

  isClosed(session: SessionNumber): boolean {
    return this.#held.size > 0 && this.#held.has(session)
  }

  close(session: SessionNumber): void {
    this.#held.set(session, { calls: new Fifo(), isDraining: false })
  }

  open(session: SessionNumber): void {
    const held = this.#held.get(session)
    if (held !== undefined) held.isDraining = true
    this.passNext(session)
  }

  /** Call this whenever the engine takes a call of the session. So a long replay passes one call at a time. */
  passNext(session: SessionNumber): void {
    const held = this.#held.get(session)
    if (held?.isDraining !== true) return
    const next = held.calls.take()
    if (held.calls.length === 0) this.#held.delete(session)
    if (next !== undefined) this.#pass(next)
  }

  /** The end of a route discards what it has replayed in vain. */
  put(waiting: WaitingCall): void {
    const { session, call } = waiting
    const isEnd = call === undefined || call.kind === 'session-replaced'
    if (isEnd && this.#held.get(session)?.isDraining === false) this.#held.delete(session)
    const calls = this.#held.get(session)?.calls
    const isListing =
      call?.kind === 'reclaim' || (call?.kind === 'open-space' && call.again === true)
    if (calls === undefined || (isListing && calls.length === 0)) this.#pass(waiting)
    else calls.push(waiting)
  }
}
