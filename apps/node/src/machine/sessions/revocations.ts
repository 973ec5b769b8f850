/**
 * Revokes a session or some of its locks.
 *
 * Invariant: a revoked lock is not freed while its holder may still rely on it. Otherwise a client that
 * missed the notice would overlap with the next holder.
 *
 * The node notifies the client immediately. It frees individual locks when the client responds with
 * `give-up`, and a whole session on `close` or lease expiry. An orphan has no client, so it is freed without
 * notice.
 */

import type { EngineInput, LockEngine } from '@holdfast/lock-engine'
import type { Instant } from '@holdfast/primitives'
import type { Routes } from '@holdfast/recovery/internal'
import type { SessionCall } from '@holdfast/session'
import { REVOKED_MAX } from '@holdfast/session/internal'
import type { SessionNumber } from '../model/inputs.ts'
import type { AdminRequest } from '../peers/admin-rpc.ts'
import type { Outbox } from '../peers/outbox.ts'

export type Revocation = Extract<AdminRequest, { readonly kind: 'revoke' }>
export type GiveUp = Extract<SessionCall, { readonly kind: 'give-up' }>
export type OrphanRevoked = Extract<EngineInput, { readonly kind: 'orphan-revoked' }>

const NOT_CONNECTED =
  'the session has no connection any more, and its lease may be valid for some more seconds'

/** The parts of the session manager that revocation depends on. */
export interface RevocationsContext {
  readonly engine: LockEngine
  readonly routes: Routes
  readonly outbox: Outbox
  /** True while the shutdown snapshot is being written. */
  isSaving(): boolean
  isOpen(session: SessionNumber): boolean
  /** Ends the session, and retains its locks while its lease may be valid. */
  end(session: SessionNumber, detail: string, now: Instant): void
  /** Puts the input behind the calls that wait for the lock engine. */
  enqueue(input: OrphanRevoked): void
}

export class Revocations {
  readonly #sessionManager: RevocationsContext

  constructor(sessionManager: RevocationsContext) {
    this.#sessionManager = sessionManager
  }

  /** Notifies the client. Returns an error message if the revocation is impossible. */
  begin(
    { session, lock, detail }: Revocation & { readonly session: SessionNumber },
    now: Instant,
  ): string | undefined {
    const { engine, outbox, isOpen, isSaving } = this.#sessionManager
    if (isSaving()) return 'its node stops: try again after the next start'
    if (lock !== undefined && engine.isOrphan(session, lock)) {
      this.#sessionManager.enqueue({ kind: 'orphan-revoked', session, lock })
      return undefined
    }
    if (
      !isOpen(session) &&
      lock === undefined &&
      this.#sessionManager.routes.table.get(session) !== undefined
    ) {
      this.#sessionManager.end(session, detail, now)
      return undefined
    }
    if (!isOpen(session))
      return engine.holds(session) ? NOT_CONNECTED : 'there is no such session any more'
    if (lock === undefined) {
      this.#sessionManager.end(session, detail, now)
      return undefined
    }
    if ((this.#sessionManager.routes.table.get(session)?.phase ?? 'serving') !== 'serving')
      return 'the session is failing over: try again'
    const locks = engine.subtreeOf(session, lock)
    if (locks.length === 0) return 'the session has no such lock any more'
    if (locks.length > REVOKED_MAX)
      return 'too many locks are below this one: take the whole session'
    outbox.notify(session, { kind: 'revoking', locks, detail })
    outbox.observe({ kind: 'locks-lost', why: 'revoked', count: locks.length })
    return undefined
  }

  /**
   * Frees the locks that a client gives up. If the session has since acquired a child lock under them,
   * repeats the revocation for the whole set.
   */
  onGivenUp(session: SessionNumber, { locks }: GiveUp, now: Instant): void {
    const { engine, outbox, isOpen } = this.#sessionManager
    const all = new Set<number>()
    for (const lock of locks) {
      if (!all.has(lock)) for (const one of engine.subtreeOf(session, lock)) all.add(one)
    }
    const isWhole = [...all].every((lock) => locks.includes(lock))
    // While the session leaves a lockspace, a request below these locks may still wait. The engine then frees none of them.
    const isSure = isWhole && !engine.isLeaving(session)
    if (isWhole) engine.handle({ kind: 'locks-revoked', session, locks }, now)
    if (isSure || !isOpen(session)) return
    const detail = 'taken with the lock above it'
    if (all.size > REVOKED_MAX) this.#sessionManager.end(session, detail, now)
    else outbox.notify(session, { kind: 'revoking', locks: [...all], detail })
  }
}
