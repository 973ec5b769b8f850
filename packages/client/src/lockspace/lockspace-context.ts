import type { LockspaceDefaults } from '../lock/defaults.ts'
import type { SessionManager } from '../manager/session-manager.ts'

/** A lockspace with the program's options for it, and its session manager. */
export interface LockspaceContext {
  readonly manager: SessionManager
  /** The name as bytes. */
  readonly space: string
  /** The owner of all locks that name no other one. */
  readonly owner?: string
  readonly defaults?: LockspaceDefaults | undefined
  /** True for the calls of `request`. */
  readonly runsCallback?: boolean
  /** Throws when this lockspace takes no more requests. */
  readonly assertOpen?: () => void
}
