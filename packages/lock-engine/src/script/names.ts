import type { LockName } from '../model/messages.ts'

/** Resolves the names in a script line, in the context of that line's session. */
export interface Names {
  /** The lockspace of a name that is given without one. */
  readonly space: string
  /** The number of a lock of this session. Throws a `Fault` for an unknown name. */
  lock(name: string): number
  /** The number of a lock of any session. Throws a `Fault` for an unknown name. */
  anyLock(name: string): number
  /** The number of a new lock with this name. Throws a `Fault` when the name is in use. */
  newLock(name: string): number
  /** The name of a lock in this shell; its number when it has no name. */
  lockName(number: number): string
  /** The name of another session's lock in this shell, or the name that the node gives it. */
  lockOf(lock: Pick<LockName, 'node' | 'session' | 'lock'>): string
  /** The name of a session. Throws a `Fault` for an unknown one. */
  session(name: string): string
  /** The node's id for a session of the shell. Other strings are returned unchanged. */
  sessionId(text: string): string
  /** The known names, for completion and errors. */
  readonly locks: readonly string[]
  readonly sessions: readonly string[]
  readonly nodes: readonly string[]
}

/** Accepts every name, to check a whole file before its first line runs. */
export const anyNames: Names = {
  space: 'default',
  lock: () => 0,
  anyLock: () => 0,
  newLock: () => 0,
  lockName: String,
  lockOf: ({ session, lock }) => `${session}#${lock}`,
  session: (name) => name,
  sessionId: (text) => text,
  locks: [],
  sessions: [],
  nodes: [],
}
