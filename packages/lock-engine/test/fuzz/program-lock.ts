/** What a random program knows of one of its locks. */
import type { EngineEvent, LockMode, LockRange } from '../../src/model/messages.ts'
import type { Session, Words } from '../harness/world.ts'
import { isSamePart } from './claims.ts'
import { inWords } from './life.ts'

export type Inherited = Extract<EngineEvent, { kind: 'inherited' }>
export type Request = Extract<Words, { kind: 'request' | 'adopt' }>

interface Wanted {
  readonly mode: LockMode
  readonly range?: LockRange | undefined
}

export interface ProgramLock {
  readonly number: number
  readonly path: string
  readonly parent: ProgramLock | undefined
  readonly request: Request
  /** The session that has the lock, as far as the program knows. */
  at: Session
  mode?: LockMode | undefined
  range?: LockRange | undefined
  token?: bigint | undefined
  /** The call that has not ended. */
  wanted?: Wanted | undefined
  /** The lock has come from a former session, and the move has not ended. */
  isFresh?: boolean
  isCancelled?: boolean
  backup?: 'asked' | 'held' | 'dropping' | undefined
  /** The locks of the last call for its backup. */
  askedWith?: readonly ProgramLock[]
  /** What its backup has. */
  backedAs?: Inherited
  /** The node has said that the conversion waits. */
  isQueued?: boolean
  /** The backups of this lock and of those below it have to go. The program then does this. */
  afterBackup?: (() => void) | undefined
}

/** The lock comes as it was, or as its last conversion has made it. */
export function checkSame({ mode, range, wanted, token }: ProgramLock, event: Inherited): void {
  if (event.mode === wanted?.mode && isSamePart(event.range, wanted.range)) return
  // A new master gives a new token to a lock whose conversion is in doubt.
  const hasToken = wanted !== undefined || token === event.token
  if (event.mode === mode && isSamePart(event.range, range) && hasToken) return
  throw new Error(`inherited as another lock: ${mode} with ${token} comes as ${inWords(event)}`)
}

export function isSameClaim({ mode, range, token }: ProgramLock, event: Inherited): boolean {
  return event.mode === mode && isSamePart(event.range, range) && event.token === token
}
