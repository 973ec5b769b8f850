import type { NodeId } from '@holdfast/primitives'

/** Identifies a lock across nodes: the holder node, and its number for the lock. */
export interface LockId {
  readonly holder: NodeId
  readonly lock: number
}

/** The key under which maps and sets keep a lock. */
export function lockKey({ holder, lock }: LockId): string {
  return `${holder}.${lock}`
}

export function isSameLock(a: LockId, b: LockId): boolean {
  return a.holder === b.holder && a.lock === b.lock
}

/** The engine's own session. Its locks keep lockspaces open. */
export const internalSession = 0

/** The session number under which a master lists reservations. */
export const reservedSession = 2_000_000_000
