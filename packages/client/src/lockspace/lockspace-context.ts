import type { SessionManager } from '../manager/session-manager.ts'
import type { Session } from '../session/session.ts'

/** A lockspace with the program's options for it, and its session manager. */
export interface LockspaceContext {
  readonly manager: SessionManager
  /** The name as bytes. */
  readonly space: string
  /** The owner of all locks that name no other one. */
  readonly owner?: string
  /** Throws when this lockspace takes no more requests. */
  readonly assertOpen?: () => void
}

/** Resolves with the current session, or with a new one. */
export async function nextSession(
  context: LockspaceContext,
  signal: AbortSignal | undefined,
): Promise<Session> {
  context.assertOpen?.()
  const session = await context.manager.next(signal)
  // The lockspace may have failed to open in the new session.
  context.assertOpen?.()
  return session
}
