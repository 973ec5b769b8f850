import { reservedSession } from '@holdfast/lock-engine/internal'
import type { LockReport } from '@holdfast/session/internal'

/** The range of a marker is a time as `Date.now()` counts. This is one in 2001. */
const MARKER_START_MIN = 10n ** 12n

/** What a lock stands for if no work runs under it, and it ends without an operator. */
export function reservedFor(
  lock: Partial<LockReport>,
): 'a hand-over ticket' | 'a runOnce marker' | undefined {
  const { session, resource, range, persistent } = lock
  const isReserved = session === String(reservedSession)
  const isRun = resource?.name.endsWith('/ran') && (range?.start ?? 0n) >= MARKER_START_MIN
  if (isRun && (isReserved || persistent)) return 'a runOnce marker'
  return isReserved && !persistent ? 'a hand-over ticket' : undefined
}
