import type { Outcome, RefusalCode, SessionEnd } from '@holdfast/session/internal'
import {
  ForbiddenError,
  LockCancelledError,
  LockDeadlockError,
  LockDeniedError,
  LockHasChildrenError,
  LockLostError,
  LockQuotaError,
  LockRefusedError,
  type LockSubject,
  LockTimeoutError,
  LockUnlockedError,
  OrphanNotFoundError,
  SessionClosedError,
} from './errors.ts'

interface Failure {
  readonly outcome: Outcome
  readonly reason?: string
  readonly code?: RefusalCode
}

const MAY_BE_ORPHAN =
  'the node may have granted the lock, and keep it as an orphan: try `acquireOrphan` before you ask again'

/** The error for an outcome that is not the requested one. */
export function outcomeError(
  subject: LockSubject,
  { outcome, reason, code }: Failure,
  ended: SessionEnd | undefined,
): Error {
  switch (outcome) {
    case 'denied':
      return new LockDeniedError(subject)
    case 'deadlock':
      return new LockDeadlockError(subject, reason)
    case 'cancelled':
      return new LockCancelledError(subject)
    case 'timed-out':
      return new LockTimeoutError(subject)
    case 'unlocked':
      return new LockUnlockedError(subject)
    case 'not-found':
      return new OrphanNotFoundError(subject)
    case 'unknown':
      return new SessionClosedError(ended ?? { reason: 'connection-lost' }, reason ?? MAY_BE_ORPHAN)
    case 'lost':
      if (reason !== undefined)
        return new LockLostError(subject, undefined, { reason: 'revoked', detail: reason })
      return ended === undefined
        ? new LockLostError(subject, undefined, { reason: 'lockspace-left' })
        : new SessionClosedError(ended)
    default:
      return refusal(subject, reason ?? `the node answered "${outcome}"`, code)
  }
}

function refusal(subject: LockSubject, reason: string, code: RefusalCode | undefined): Error {
  if (code === 'forbidden') return new ForbiddenError(reason)
  if (code === 'quota') return new LockQuotaError(subject, reason)
  if (code === 'children') return new LockHasChildrenError(subject, reason)
  return new LockRefusedError(subject, reason)
}
